// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.model.GatedFeature.ODD_LENIENT_SQL_REFUSES;
import static dev.balsa.raft.model.GatedFeature.SNAPSHOT_HASH_WITHOUT_SESSIONS;

import dev.balsa.raft.digest.CanonicalRows;
import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.codec.StateHasher;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.replay.ExpectedEffects;
import dev.balsa.raft.service.snapshot.BindingState;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import dev.balsa.raft.service.snapshot.StateScope;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A typed machine's half of the state check: applies its entries, and keeps the findings in one
 * session row.
 *
 * <p><b>Threads.</b> The one that applies commands; the methods of {@link CheckControl} are for
 * any.
 */
@NullMarked
final class Checks implements CheckControl, BindingState {
  private static final byte[] ROW = {SessionRows.FINDINGS};

  /**
   * Raise it when a ready-made machine's canonical form changes, or upgrades would raise alarms.
   */
  private static final int FORMAT = 1;

  /**
   * How many versions, from the group's on, a member looks for in another member's format. A member
   * that is further ahead compares itself with the others.
   */
  private static final int TRIED_VERSIONS = 100;

  /** Receives corruption that a view has met. */
  volatile Consumer<IOException> onCorruption = failure -> {};

  /** See {@link TypedStateMachine#requireEqualState}. */
  volatile boolean requiresEqualState;

  private final TypedMachine<?, ?> machine;
  private volatile @Nullable Observer observer;
  private volatile Findings findings = Findings.NONE;
  private volatile Summary summary = Summary.NONE;
  private volatile RowComparison rowComparison = RowComparison.NONE;
  private volatile boolean viewsRows;
  private final AtomicLong loads = new AtomicLong();
  private final AtomicLong lastCommandIndex = new AtomicLong();

  Checks(TypedMachine<?, ?> machine) {
    this.machine = machine;
  }

  void load(SessionRows rows) throws IOException {
    // The new state may have another history.
    loads.incrementAndGet();
    machine.expected = null;
    summary = Summary.NONE;
    rowComparison = RowComparison.NONE;
    byte[] row = rows.get(ROW);
    findings =
        row == null ? Findings.NONE : ((Operation.Found) Operation.CODEC.decode(row)).findings();
  }

  void onCommand(long index) {
    lastCommandIndex.setRelease(index);
  }

  void apply(Operation.Check entry, long index) throws Exception {
    Observer current = observer;
    if (current == null) {
      return;
    }
    Exception[] failedCommit = new Exception[1];
    current.onCheck(
        entry.id(),
        index,
        () -> {
          try {
            // A database's view shows only what is committed.
            machine.commitUpTo(index);
          } catch (Exception e) {
            failedCommit[0] = e;
            throw e;
          }
          return view();
        });
    // A failed view fails only the check. A failed commit may have lost the batch's writes.
    if (failedCommit[0] != null) {
      throw failedCommit[0];
    }
  }

  void apply(Operation.Found entry, long index) {
    // A stored index above this entry's is from the cluster that this one was bootstrapped from.
    if (entry.findings().index() > findings.index() || findings.index() > index) {
      findings = entry.findings();
      machine.table.rows.put(ROW, Operation.CODEC.encode(entry));
    }
  }

  @Override
  public @Nullable Snapshot bindingHash() {
    return requiresEqualState && !(machine instanceof Checked)
        ? hashOf((TypedStateMachine<?, ?, ?>) machine)
        : null;
  }

  private View view() throws Exception {
    Snapshot binding = bindingHash();
    long format = format(machine.control.supportedVersion(), binding != null, succeedsHeap());
    // The header has the count and the checksum of all rows, so they need not be copied.
    long sessions = hash(machine.table.rows.header());
    if (binding != null) {
      return new View(format, sessions, binding);
    }
    try {
      return new View(
          format,
          sessions,
          machine instanceof Checked checked ? reporting(stateOf(checked)) : null);
    } catch (Exception e) {
      reportCorruption(e);
      throw e;
    }
  }

  private long format(int supportedVersion, boolean hasBindingHash, boolean succeedsHeap) {
    return hash(
        Encoding.bytes(
            out -> {
              out.writeInt(FORMAT);
              out.writeBoolean(machine instanceof Checked);
              // Newer code may describe the same state with more fields.
              out.writeInt(supportedVersion);
              for (long step : machine.schemaFingerprints()) {
                out.writeLong(step);
              }
              // While requireEqualState() is deployed, members without it must not look odd.
              if (hasBindingHash) {
                out.writeInt(StateHasher.FORMAT);
              }
              // During a move, a heap machine that is Checked describes its state differently.
              if (succeedsHeap) {
                out.writeBoolean(true);
              }
            }));
  }

  private boolean succeedsHeap() {
    return machine instanceof TypedDurableStateMachine<?, ?> durable && durable.succeedsHeap();
  }

  /**
   * A format is a hash, so this tries the likely versions. A match also proves that all else in the
   * format is equal, such as the schema, and it needs no message that earlier releases lack.
   */
  @Override
  public int supportedVersionOf(long format) {
    if (!viewsRows) {
      return 0;
    }
    boolean succeedsHeap = succeedsHeap();
    return IntStream.concat(
            IntStream.of(machine.control.supportedVersion()),
            IntStream.iterate(machine.control.version(), each -> each + 1).limit(TRIED_VERSIONS))
        .filter(version -> format(version, /* hasBindingHash= */ false, succeedsHeap) == format)
        .findFirst()
        .orElse(0);
  }

  @Override
  public long formatOfDeployedRelease(long format) {
    int version = machine.control.version();
    return machine.control.runsPreviousRelease() && supportedVersionOf(format) > version
        ? format(version, /* hasBindingHash= */ false, succeedsHeap())
        : format;
  }

  @Override
  public boolean mayRefuseWhenOdd() {
    return !machine.control.settings.hasOldRows()
        || ODD_LENIENT_SQL_REFUSES.isOn(machine.groupSettings().featureLevel());
  }

  @Override
  public long loads() {
    return loads.get();
  }

  @Override
  public List<Effects> effectsAfter(long index) {
    return machine.table.replays.effectsAfter(index);
  }

  @Override
  public @Nullable Effects effectsLike(Effects other) {
    return machine.table.replays.effectsOf(other.first(), other.last());
  }

  @Override
  public void expect(Effects earlier, String refusal) {
    machine.expected = new ExpectedEffects(earlier, refusal);
  }

  @Override
  public boolean isExpecting() {
    return machine.expected != null;
  }

  @Override
  public boolean isAheadOfGroup() {
    return viewsRows && machine.control.supportedVersion() > machine.control.version();
  }

  /** With the sessions in its hash, a reworded rejection would count as a different state. */
  private Snapshot stateOf(Checked checked) throws Exception {
    Snapshot view = checked.canonicalState();
    viewsRows = view instanceof CanonicalRows;
    if (view instanceof TypedStateMachine.WithSessions snapshot
        && SNAPSHOT_HASH_WITHOUT_SESSIONS.isOn(machine.groupSettings().featureLevel())) {
      snapshot.release();
      return snapshot.stateAlone();
    }
    return view;
  }

  @Override
  public @Nullable Snapshot derivedState() {
    if (!(machine instanceof TypedStateMachine<?, ?, ?> onHeap && onHeap.hasDerivedState())) {
      return null;
    }
    return hashOf(onHeap);
  }

  private static Snapshot hashOf(TypedStateMachine<?, ?, ?> onHeap) {
    Encoding.Content state = onHeap.stateContent();
    return out -> {
      Progress progress = out instanceof Progress listener ? listener : bytes -> {};
      out.write(Codec.LONG.encode(StateHasher.hash(state, progress)));
    };
  }

  @Override
  public int derivedFormat() {
    return machine instanceof TypedStateMachine<?, ?, ?> onHeap && onHeap.hasDerivedState()
        ? StateHasher.FORMAT
        : 0;
  }

  private Snapshot reporting(Snapshot state) {
    int level = machine.groupSettings().featureLevel();
    return new Snapshot() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        try {
          // The view may be the machine's snapshot(), whose maps earlier releases sort. Their order
          // may also differ harmlessly between replicas, and must not make one odd.
          // A user's view can also fail in its database, so no failure is blamed on a codec here.
          StateScope.write(level, () -> SnapshotMode.writeSorted(state, out), () -> false);
        } catch (IOException | RuntimeException e) {
          reportCorruption(e);
          throw e;
        }
      }

      @Override
      public void release() {
        state.release();
      }
    };
  }

  private void reportCorruption(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < 32; depth++, cause = cause.getCause()) {
      if (cause instanceof CorruptDataException corrupt) {
        onCorruption.accept(corrupt);
        return;
      }
    }
  }

  private static long hash(byte[] bytes) {
    return RowBytes.longAt(Sha256.newDigest().digest(bytes), 0);
  }

  /** Called before the database is closed or replaced. */
  void releaseView() {
    Observer current = observer;
    if (current != null) {
      current.releaseView();
    }
  }

  @Override
  public byte[] checkEntry(long id) {
    return Operation.CODEC.encode(new Operation.Check(id));
  }

  @Override
  public byte[] findingsEntry(Findings found) {
    return Operation.CODEC.encode(new Operation.Found(found));
  }

  @Override
  public @Nullable Findings findingsIn(byte[] entry) {
    return entry.length > 1
            && entry[1] == Operation.Found.KIND
            && Skips.decodeOrNull(entry) instanceof Operation.Found found
        ? found.findings()
        : null;
  }

  @Override
  public Findings findings() {
    return findings;
  }

  @Override
  public long lastCommandIndex() {
    return lastCommandIndex.get();
  }

  @Override
  public Summary summary() {
    return summary;
  }

  @Override
  public void setSummary(Summary summary) {
    this.summary = summary;
  }

  @Override
  public RowComparison rowComparison() {
    return rowComparison;
  }

  @Override
  public void setRowComparison(RowComparison comparison) {
    rowComparison = comparison;
  }

  @Override
  public void observe(Observer observer) {
    this.observer = observer;
  }
}
