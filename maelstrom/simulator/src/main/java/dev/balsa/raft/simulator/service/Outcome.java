// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.StateMachine;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a typed machine has made of one log entry, copied at that moment.
 *
 * @param index where the command ran, which for a duplicate is an earlier entry
 * @param encoded the result as the machine stores it, so that older and newer code agree
 * @param text the result or the rejection, as a report prints it
 * @param code the code of a rejection; empty otherwise
 * @param value the result itself, which is not copied
 */
@NullMarked
public record Outcome(
    Kind kind, long index, ByteBuffer encoded, String text, String code, @Nullable Object value) {
  /** What has become of the entry. */
  public enum Kind {
    /** The machine has run the command, and returned a result. */
    RESULT,
    /** The session table has returned the result of an earlier attempt. */
    DUPLICATE,
    /** The machine has rejected the command, now or at an earlier attempt. */
    REJECTION,
    /** The entry is no command, or the command was skipped or did not reach the machine. */
    NOT_RUN
  }

  /** Call it before the machine applies another entry. */
  public static Outcome of(StateMachine<?> machine, Applied<?> applied) {
    Object value;
    try {
      value = applied.value();
    } catch (RejectedException e) {
      boolean isOwn =
          e.reason() == RejectedException.Reason.DECLINED
              || e.reason() == RejectedException.Reason.CONSTRAINT_VIOLATED;
      return isOwn
          ? withoutValue(Kind.REJECTION, applied, "rejection \"" + e.code() + "\"", e.code())
          : withoutValue(Kind.NOT_RUN, applied, e.reasonName(), "");
    } catch (IllegalStateException noCommand) {
      return withoutValue(Kind.NOT_RUN, applied, "nothing", "");
    }
    return new Outcome(
        applied.isDuplicate() ? Kind.DUPLICATE : Kind.RESULT,
        applied.index(),
        ByteBuffer.wrap(TypedControl.find(machine).orElseThrow().encodeResult(value)),
        Values.text(value),
        "",
        value);
  }

  private static Outcome withoutValue(Kind kind, Applied<?> applied, String text, String code) {
    return new Outcome(
        kind,
        applied.index(),
        ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)),
        text,
        code,
        null);
  }

  /** Whether both are the same for a client. */
  public boolean agreesWith(Outcome other) {
    return kind == other.kind && index == other.index && encoded.equals(other.encoded);
  }
}
