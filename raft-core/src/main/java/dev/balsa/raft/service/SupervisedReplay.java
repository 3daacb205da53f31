// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.backup.LoggedCommand.Result;
import dev.balsa.raft.backup.LoggedCommand.Result.Kind;
import dev.balsa.raft.backup.replay.Outcome;
import dev.balsa.raft.backup.replay.ReplaySupervisor;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.SessionTable.Admission;
import dev.balsa.raft.service.codec.Encoding;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A typed machine's half of a {@link ReplaySupervisor}. A command that does not run still passes
 * through the session table, and the deadline is still checked before it.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class SupervisedReplay<R> {
  private final TypedMachine<?, R> machine;
  private final ReplaySupervisor supervisor;

  /** The last index at which the session table has let a command run. */
  private long admittedIndex;

  SupervisedReplay(TypedMachine<?, R> machine, ReplaySupervisor supervisor) {
    this.machine = machine;
    this.supervisor = supervisor;
  }

  Applied<R> applyCommand(Operation.Command carrier, long index, SessionTable.Execution<R> command)
      throws Exception {
    Outcome earlier = earlier(index);
    // Other results fill the table differently, but its limits must stop the same attempts.
    if (earlier != null) {
      machine.table.admission = earlier.hasRun() ? Admission.ALWAYS : Admission.NEVER;
    }
    try {
      return machine.table.applyCommand(carrier, index, () -> run(command, index, earlier));
    } finally {
      machine.table.admission = Admission.BY_LIMITS;
    }
  }

  private @Nullable R run(SessionTable.Execution<R> command, long index, @Nullable Outcome earlier)
      throws Exception {
    admittedIndex = index;
    // Its caller has acted on the rejection, so it must not succeed now.
    if (earlier != null && earlier.is(Kind.REJECTED)) {
      DataInputStream stored = new DataInputStream(new Encoding.Input(earlier.encoded()));
      throw new SessionTable.Undone(RejectedException.readResult(stored));
    }
    if (supervisor.isRemoved(index)) {
      throw new SessionTable.Undone(RejectedException.skipped(index));
    }
    return command.run();
  }

  private @Nullable Outcome earlier(long index) {
    try {
      return supervisor.earlier(index);
    } catch (IOException | RuntimeException e) {
      throw new ReplaySupervisor.Failure(e);
    }
  }

  void afterEntry(byte[] entry, long index, Applied<R> applied) {
    Operation operation = Skips.decodeOrNull(entry);
    if (operation instanceof Operation.Skip skip) {
      operation = Skips.decodeOrNull(skip.entry());
    }
    try {
      if (operation instanceof Operation.Command command) {
        supervisor.onOutcome(outcomeOf(Skips.requestOf(command), index, applied));
      } else if (operation instanceof Operation.Version || operation instanceof Operation.Migrate) {
        String text = "version " + machine.control.appliedVersion;
        // A refusal leaves the version as it is, and makes delayed copies of the raise void.
        byte[] state = utf8(text + " after " + machine.control.migrations.refusals());
        supervisor.onOutcome(new Outcome(index, index, "", new Result(Kind.RAISE, text), state));
      }
    } catch (IOException | RuntimeException e) {
      throw new ReplaySupervisor.Failure(e);
    }
  }

  private Outcome outcomeOf(String request, long index, Applied<R> applied) {
    RejectedException rejection = applied.rejection;
    Result result;
    byte[] encoded = {};
    if (applied.index() != index || applied.isDuplicate()) {
      result = new Result(Kind.RETRY, "of index " + applied.index());
    } else if (rejection == null) {
      result = new Result(Kind.RETURNED, textOf(applied.value()));
      encoded = encode(applied.value(), result.text());
    } else if (admittedIndex == index && rejection.reason() == Reason.RESULT_UNREADABLE) {
      // A copy of an earlier release has run it, so the second replay must run it too.
      result = new Result(Kind.RETURNED, "a result that this release cannot read");
    } else if (admittedIndex == index && rejection.isResult()) {
      result = new Result(Kind.REJECTED, String.valueOf(rejection.getMessage()));
      encoded = Encoding.bytes(rejection::writeResult);
    } else {
      result = new Result(Kind.NOT_RUN, String.valueOf(rejection.getMessage()));
    }
    return new Outcome(index, applied.index(), request, result, encoded);
  }

  private static String textOf(@Nullable Object value) {
    try {
      return value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : "" + value;
    } catch (RuntimeException | StackOverflowError e) {
      return "a result whose toString() throws " + e.getClass().getName();
    }
  }

  private byte[] encode(@Nullable Object value, String text) {
    try {
      return value == null ? utf8(text) : machine.encodeResult(value);
    } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError e) {
      return utf8(text); // a result that is not stored need not encode
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
