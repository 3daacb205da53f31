// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.codec.StateHasher;
import dev.balsa.raft.service.codec.Streams;
import dev.balsa.raft.service.snapshot.InitialState;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import dev.balsa.raft.service.snapshot.StateScope;
import dev.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Collection;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An in-memory state machine with typed commands, results and state. Its snapshots include the
 * client sessions. It cannot read the log or snapshots of an untyped state machine.
 *
 * <p><b>Threads.</b> As {@link StateMachine}: one call at a time.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <S> the type of the state in a snapshot
 */
@NullMarked
public abstract class TypedStateMachine<C, R, S> extends TypedMachine<C, R> {
  private static final Logger LOG = LoggerFactory.getLogger(TypedStateMachine.class);
  private static final int VERSION = 1;

  private final Codec<S> states;
  private final InitialState<S> initial;

  /** Takes the codecs of the commands, the results and the state. */
  protected TypedStateMachine(Codec<C> commands, Codec<R> results, Codec<S> states) {
    super(commands, results, DerivedCodecs.shapeOf(states));
    this.states = Objects.requireNonNull(states, "states");
    this.initial = new InitialState<>(states::read);
  }

  /**
   * Declares that {@link #state} must be equal on all members. A state check then reports a
   * difference as {@code replicas-differ}, and makes a minority odd; by default it only warns. Call
   * this in the constructor. A rolling deploy can add or remove the call.
   *
   * <p>With a derived codec, the order of a component declared as {@code Map} or {@code Set} does
   * not count, and that of other collections does. Your own codec must write equal bytes for equal
   * states. Has no effect on a machine that implements {@link Checked}.
   */
  protected final void requireEqualState() {
    checks.requiresEqualState = true;
  }

  /**
   * The current state, as an immutable value or a copy: another thread encodes it while further
   * commands are applied. Copy nested collections too. With a derived codec, maps and sets keep the
   * order that they have here; {@code Map.copyOf} and {@code Set.copyOf} lose it.
   *
   * <p>Commands wait for this call, and the first that takes over 100 ms logs a warning. Keep a
   * large state in persistent collections, which need no copy; see docs/3-build/large-states.md.
   */
  protected abstract S state();

  /**
   * Replaces the whole state, at a start or when this member lags too far behind. With a derived
   * codec, the machine may keep and change the collections in {@code state}, at any depth.
   *
   * <p>Before a running member reads a snapshot of at least 1/32 of its heap with such a codec, it
   * calls this with the state that the new machine had, which frees the old state. No command or
   * read runs between the two calls.
   */
  protected abstract void restoreState(S state);

  @Override
  final void beginBatch() {
    initial.beforeChange(this::derivedState);
  }

  @Override
  final void endBatch(long lastIndex) {
    table.rows.discardChanges();
  }

  @Override
  public final Snapshot snapshot() {
    Snapshot view = stateView();
    Snapshot rows = table.rows.view();
    byte[] header = table.rows.storedHeader();
    int count = table.rows.size();
    int version = control.appliedVersion;
    return new WithSessions() {
      @Override
      public Snapshot stateAlone() {
        return stream -> SnapshotMode.write(view, stream);
      }

      @Override
      public void writeTo(OutputStream stream) throws IOException {
        DataOutputStream out = Streams.buffered(stream);
        out.writeByte(VERSION);
        out.writeInt(header == null ? count : count + 1);
        if (header != null) {
          Encoding.writeBytes(SessionRows.HEADER, out);
          Encoding.writeBytes(header, out);
        }
        rows.writeTo(out);
        out.flush();
        requireNoneDropped(SnapshotMode.write(view, stream), version);
      }

      @Override
      public void release() {
        rows.release();
      }
    };
  }

  /** What {@link #snapshot} returns. */
  interface WithSessions extends Snapshot {
    /** Stays valid after {@link #release}. */
    Snapshot stateAlone();
  }

  private Snapshot stateView() {
    Encoding.Content state = stateContent();
    return stream -> {
      DataOutputStream out = Streams.buffered(stream);
      state.writeTo(out);
      out.flush();
    };
  }

  /** A view of the state alone, without the sessions. */
  final Encoding.Content stateContent() {
    S state = state();
    int version = control.appliedVersion;
    // Taken with the state: a later raise is not in this snapshot, which an older release may read.
    int level = groupSettings().featureLevel();
    return out -> {
      // Members that run older code must be able to read these bytes, or to compare theirs.
      int previous = Encoding.swapVersion(version);
      try {
        StateScope.write(level, () -> states.write(state, out), () -> !Streams.hasSinkFailed(out));
      } finally {
        Encoding.swapVersion(previous);
      }
    };
  }

  /** A member that restored such a snapshot would differ from those that have run the commands. */
  private static void requireNoneDropped(Collection<String> components, int version)
      throws IOException {
    if (!components.isEmpty()) {
      String why =
          "a snapshot would lose %s, whose @Since is above application version %s; raise the version, or deploy a build that fills it only from that @Since on"
              .formatted(String.join(" and ", components), version);
      IOException failure = new IOException(why);
      failure.addSuppressed(new UnencodableState(why, UnencodableState.Remedy.APPLICATION_VERSION));
      throw failure;
    }
  }

  /** False if the user has written the codec, whose bytes may depend on the replica's history. */
  final boolean hasDerivedState() {
    return DerivedCodecs.isDerivedOrBuiltIn(states);
  }

  /** False if that is unknown. */
  final boolean hasLeftInitialState() {
    try {
      S first = initial.decode();
      return first != null && hashOf(first) != hashOf(state());
    } catch (IOException | RuntimeException e) {
      LOG.debug("cannot compare the state with the initial one", e);
      return false;
    }
  }

  private long hashOf(S state) throws IOException {
    return StateHasher.hash(out -> states.write(state, out), bytes -> {});
  }

  private @Nullable Snapshot derivedState() {
    return hasDerivedState() ? stateView() : null;
  }

  @Override
  public final void restore(InputStream stream) throws IOException {
    // A state check's view would keep the old state on the heap.
    checks.releaseView();
    DataInputStream in = Streams.buffered(stream);
    SessionRows rows = SessionRows.load(each -> readSessions(in, each));
    boolean isNew = !initial.hasChanged();
    initial.beforeChange(this::derivedState);
    control.load(rows);
    control.settings.onState();
    if (!isNew) {
      initial.maybeRestore(in.available(), this::restoreState);
    }
    S state = StateScope.read(rows.featureLevel(), () -> states.read(in));
    Encoding.requireEnd(in);
    // A state may hold bytes that its codec has encoded, and that only restoreState decodes.
    StateScope.decoding(
        rows.featureLevel(),
        () -> {
          restoreState(state);
          return state;
        });
    table.restore(rows);
    control.publish();
  }

  /** Reads a snapshot up to the start of the state. */
  static void readSessions(DataInputStream in, BiConsumer<byte[], byte[]> rows) throws IOException {
    Encoding.requireVersion("the snapshot", in.readUnsignedByte(), VERSION);
    for (int left = Encoding.readCount(in); left > 0; left--) {
      rows.accept(Encoding.readBytes(in), Encoding.readBytes(in));
    }
  }
}
