// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.SkipId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a skipped entry does to a typed machine. Each leaves a session row, which is never removed:
 * a replica without it has applied the entry. The formats are in
 * docs/6-internals/session-format.md.
 *
 * <p><b>Threads.</b> As {@link SkipControl}.
 */
@NullMarked
final class Skips<R> implements SkipControl {
  /** Part of what an entry does, so it must never change. */
  private static final long TIMER_PAUSE_MILLIS = Duration.ofHours(1).toMillis();

  /** Holds the deadline whose {@code onTime} was skipped, and when it is tried again. */
  private static final byte[] TIMER_ROW = {SessionRows.SKIPPED};

  private static final int SHOWN_BYTES = 128;
  private static final int MAX_CAUSES = 32;

  /** See {@link #takeFailedIndex}; set before each step of a batch. */
  long failedIndex;

  /** See {@link #hasCommandThrown}; reset before each entry. */
  boolean hasCommandThrown;

  private final SessionTable<R> table;
  private final Control control;
  private final Codec<?> commands;

  Skips(SessionTable<R> table, Control control, Codec<?> commands) {
    this.table = table;
    this.control = control;
    this.commands = commands;
  }

  Applied<R> apply(Operation.Skip skip, long index) throws Exception {
    SkipId id = skip.id();
    if (skip.isDecision()) {
      if (!hasSkipped(id)) {
        throw new IllegalStateException(
            "the group has skipped index %s, which this replica has applied".formatted(id.index()));
      }
      return Applied.control(index, 0, null);
    }
    table.rows.put(rowOf(id), new byte[] {1});
    Operation operation = decodeOrNull(skip.entry());
    if (operation instanceof Operation.Command command) {
      control.onCommandSkipped();
      return storeAsSkipped(command, index);
    }
    if (operation instanceof Operation.Migrate raise) {
      control.migrations.refuse(
          raise.version(), "its migration has failed, and index " + index + " was skipped");
    }
    if (operation instanceof Operation.Time time) {
      // The deadline is still due, and the next time entry would fail in the same way.
      long deadline = control.applyWithoutTimer(time);
      table.rows.put(
          TIMER_ROW,
          ByteBuffer.allocate(2 * Long.BYTES)
              .putLong(deadline)
              .putLong(control.time + TIMER_PAUSE_MILLIS)
              .array());
    }
    return Applied.rejected(RejectedException.skipped(index), index, null);
  }

  /** Stores the skip under the key or sequence number, so that a retry does not halt the group. */
  Applied<R> storeAsSkipped(Operation.Command command, long index) throws Exception {
    return table.applyCommand(
        command,
        index,
        () -> {
          throw new SessionTable.Undone(RejectedException.skipped(index));
        });
  }

  /** When {@code onTime} is due for the machine's next deadline. */
  long postpone(long deadline) {
    byte[] row = deadline == TypedControl.NO_DEADLINE ? null : table.rows.get(TIMER_ROW);
    return row != null && RowBytes.longAt(row, 0) == deadline
        ? Math.max(deadline, RowBytes.longAt(row, Long.BYTES))
        : deadline;
  }

  @Override
  public long takeFailedIndex() {
    long index = failedIndex;
    failedIndex = 0;
    return index;
  }

  @Override
  public boolean hasCommandThrown() {
    return hasCommandThrown;
  }

  /** Whether decoding, a file or a database has had a part in this exception from apply. */
  static boolean hasForeignCause(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
      // By name, because this module does not read java.sql.
      for (Class<?> type = cause.getClass(); type != null; type = type.getSuperclass()) {
        if (type == IOException.class || type.getName().equals("java.sql.SQLException")) {
          return true;
        }
      }
    }
    return false;
  }

  @Override
  public void compareReplays(long after, long before) {
    table.replays.keep(after, before);
  }

  @Override
  public boolean hasReplayDiffered() {
    return table.replays.hasDiffered();
  }

  @Override
  public @Nullable String describe(byte[] entry) {
    Operation operation = decodeOrNull(entry);
    if (operation instanceof Operation.Time) {
      return "a time entry, which calls onTime";
    }
    if (operation instanceof Operation.Migrate raise) {
      return "the migration to application version " + raise.version();
    }
    if (operation instanceof Operation.Command command) {
      try {
        Object decoded = command.payload().decode(commands);
        return decoded instanceof byte[] bytes ? inHex(bytes) : String.valueOf(decoded);
      } catch (IOException | RuntimeException | StackOverflowError | LinkageError e) {
        return inHex(command.payload().copy());
      }
    }
    // The other kinds fail only on a member that is incompatible with its group.
    return operation == null ? inHex(entry) : null;
  }

  @Override
  public @Nullable String typeOf(byte[] entry) {
    Operation operation = decodeOrNull(entry);
    if (!(operation instanceof Operation.Command command)) {
      return operation instanceof Operation.Time ? "onTime" : null;
    }
    try {
      return command.payload().decode(commands).getClass().getTypeName();
    } catch (IOException | RuntimeException | StackOverflowError | LinkageError e) {
      return "a command"; // a log line must not fail the batch
    }
  }

  @Override
  public @Nullable Listing list(byte[] entry) {
    Operation operation = decodeOrNull(entry);
    if (operation instanceof Operation.Version raise) {
      return new Listing("", "the raise to application version " + raise.version());
    }
    String text = operation instanceof Operation.Time ? null : describe(entry);
    return text == null ? null : new Listing(requestOf(operation), text);
  }

  static String requestOf(@Nullable Operation operation) {
    return switch (operation) {
      case Operation.OwnedCommand owned -> requestOf(owned.command());
      case Operation.Retry retry -> requestOf(retry.keyed());
      case Operation.Fenced fenced -> requestOf(fenced.keyed());
      case Operation.Sequenced call -> "session=" + call.session() + " sequence=" + call.sequence();
      case Operation.Keyed keyed -> "key=" + keyed.key();
      case null, default -> "";
    };
  }

  @Override
  public long timeAfter(byte[] entry, long millis) {
    return decodeOrNull(entry) instanceof Operation.Time time
        ? Control.timeAfter(time, millis)
        : millis;
  }

  private static String inHex(byte[] bytes) {
    int shown = Math.min(bytes.length, SHOWN_BYTES);
    return "%s bytes: %s%s"
        .formatted(
            bytes.length,
            HexFormat.of().formatHex(bytes, 0, shown),
            shown < bytes.length ? "..." : "");
  }

  @Override
  public byte[] replacement(SkipId id, byte[] entry) {
    return Operation.CODEC.encode(new Operation.Skip(false, id, entry));
  }

  @Override
  public byte[] decisionEntry(SkipId id) {
    return Operation.CODEC.encode(new Operation.Skip(true, id, new byte[0]));
  }

  @Override
  public @Nullable SkipId decisionIn(byte[] entry) {
    return entry.length > 1
            && entry[1] == Operation.Skip.KIND
            && decodeOrNull(entry) instanceof Operation.Skip skip
            && skip.isDecision()
        ? skip.id()
        : null;
  }

  @Override
  public boolean hasSkipped(SkipId id) {
    return table.rows.get(rowOf(id)) != null;
  }

  private static byte[] rowOf(SkipId id) {
    return ByteBuffer.allocate(1 + 3 * Long.BYTES)
        .put(SessionRows.SKIPPED)
        .putLong(id.founding())
        .putLong(id.term())
        .putLong(id.index())
        .array();
  }

  static @Nullable Operation decodeOrNull(byte[] entry) {
    try {
      return Operation.CODEC.decode(entry);
    } catch (IOException e) {
      return null;
    }
  }
}
