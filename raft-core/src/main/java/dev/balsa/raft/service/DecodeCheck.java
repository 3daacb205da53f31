// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.shape.Shape;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decodes bytes that the state machine's codec has not made, before they are proposed. In the log,
 * bytes that do not decode would halt every member.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class DecodeCheck {
  private DecodeCheck() {}

  /** The command codec of the node's machine; null if it is {@code codec}, or is not known. */
  static @Nullable Codec<?> otherCodecOf(RaftNode<?> node, Codec<?> codec) {
    return TypedControl.find(node).orElse(null) instanceof Control control
            && !DerivedCodecs.isSame(control.commands(), codec)
        ? control.commands()
        : null;
  }

  /**
   * Makes a typed client's attempt only if its member's machine reads the command. The bytes stay
   * the client's, which may have an older format on purpose during a rolling upgrade.
   */
  static <C, R> Call.Attempt<R> guard(Call.Attempt<R> attempt, Encoded<C> encoded) {
    return new Call.Attempt<>() {
      @Override
      public CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node) {
        Codec<?> machine = otherCodecOf(node, encoded.codec());
        // Before the raise, the copy of the previous release must decode it too.
        int needed =
            TypedControl.find(node).orElse(null) instanceof Control control
                ? control.versionNeededFor(encoded.payload())
                : 1;
        Call.Attempt<R> gated = ShapeGate.guard(attempt, null, encoded.command(), needed);
        return (machine == null ? gated : ifReadBy(machine, gated, encoded)).make(node);
      }

      @Override
      public boolean renew(RejectedException rejection, long index, boolean maybeApplied) {
        return attempt.renew(rejection, index, maybeApplied);
      }
    };
  }

  private static <M, C, R> Call.Attempt<R> ifReadBy(
      Codec<M> machine, Call.Attempt<R> attempt, Encoded<C> encoded) {
    try {
      M command = decode(machine, encoded.payload());
      if (isMisread(machine, command, encoded)) {
        throw new IOException("it decodes as another value");
      }
      // This member may run newer code than its peers, and the client's codec may not know that.
      boolean hasPassedGate = DerivedCodecs.shapeOf(encoded.codec()).kind() != Shape.Kind.OPAQUE;
      Codec<M> unchecked = hasPassedGate ? null : machine;
      return ShapeGate.guard(attempt, unchecked, command, machine.requiredVersion(command));
    } catch (IOException e) {
      RejectedException rejection =
          new RejectedException(
              Reason.INVALID_COMMAND,
              "the state machine cannot decode the %s that this client's codec has written (%s); use the machine's codec, as TypedGroup.of(node, machine) does"
                  .formatted(encoded.command().getClass().getSimpleName(), e));
      return node -> CompletableFuture.completedFuture(Applied.rejected(rejection, 0, null));
    }
  }

  /** Another format can decode by accident: the text 12345678 is also a binary {@code long}. */
  private static <M, C> boolean isMisread(Codec<M> machine, M read, Encoded<C> encoded) {
    C sent = encoded.command();
    // A client may have its own classes, or pass on bytes that are already encoded.
    if (read.getClass() != sent.getClass() || sent instanceof byte[] || read.equals(sent)) {
      return false;
    }
    try {
      // The class may lack equals, and either codec may normalize the value.
      @SuppressWarnings("unchecked") // the classes are the same
      M meant = (M) encoded.codec().decode(encoded.payload());
      M expected = machine.decode(machine.encode(meant));
      return !expected.equals(read)
          && !Arrays.equals(machine.encode(expected), machine.encode(read));
    } catch (IOException | RuntimeException e) {
      return false; // a machine's codec need not be able to write
    }
  }

  /**
   * Whether these bytes can only be a wrapper's own command. A typed command without its header is
   * not: the wrapper would pass it on, and it would halt every member.
   */
  static boolean isForWrapper(byte[] bytes, Codec<?> commands) {
    return !decodes(Operation.CODEC, bytes) && !decodes(commands, bytes);
  }

  /** Why the bytes of a call such as {@link RaftNode#propose} must not be proposed, or null. */
  static @Nullable RejectedException rejectionOf(byte[] entry, Control control) {
    try {
      Operation operation = decode(Operation.CODEC, entry);
      if (operation instanceof Operation.Command carrier) {
        return rejectionOfCommand(carrier.payload().copy(), control.commands(), control);
      }
      // A bare command can look like one of Balsa's own entries, and would run as that.
      boolean isSafe =
          !decodes(control.commands(), entry)
              && raisedVersion(operation) <= control.supportedVersion();
      return isSafe ? null : notAnEntry(entry);
    } catch (IOException e) {
      return notAnEntry(entry); // the cause would speak of a header that the caller never wrote
    }
  }

  private static RejectedException notAnEntry(byte[] bytes) {
    return new RejectedException(
        Reason.INVALID_COMMAND,
        "the state machine is typed, and cannot apply these %s bytes; pass the command itself to propose, proposeOnce or proposeAsLeader of TypedGroup.of(node, machine) or of a TypedClient"
            .formatted(bytes.length));
  }

  private static <M> @Nullable RejectedException rejectionOfCommand(
      byte[] payload, Codec<M> machine, Control control) throws IOException {
    M command = decode(machine, payload);
    int required = Math.max(machine.requiredVersion(command), control.versionNeededFor(payload));
    if (required > control.version()) {
      return new RejectedException(
          Reason.VERSION_TOO_LOW,
          "this %s needs application version %s, but this member uses version %s; upgrade all members, then raise the version"
              .formatted(command.getClass().getSimpleName(), required, control.version()));
    }
    return control.settings.statesCommands() ? control.gate.rejection(machine, command) : null;
  }

  private static int raisedVersion(Operation operation) {
    if (operation instanceof Operation.Migrate raise) {
      return raise.version();
    }
    return operation instanceof Operation.Version raise ? raise.version() : 0;
  }

  static boolean decodes(Codec<?> codec, byte[] bytes) {
    try {
      var _ = decode(codec, bytes);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** A hand-written codec may recurse or allocate as far as foreign bytes make it. */
  private static <T> T decode(Codec<T> codec, byte[] bytes) throws IOException {
    try {
      return codec.decode(bytes);
    } catch (RuntimeException | StackOverflowError | OutOfMemoryError e) {
      throw new IOException(e.toString(), e);
    }
  }
}
