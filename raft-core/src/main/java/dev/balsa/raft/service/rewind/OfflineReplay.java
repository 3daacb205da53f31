// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Lists or replays a stopped member's log for a typed state machine. Applications call {@code
 * StoppedMember} in {@code balsa-server}, which documents the arguments.
 *
 * <p><b>Threads.</b> One at a time. The constructor and the methods block.
 */
@NullMarked
public final class OfflineReplay {
  private final StateMachine<?> machine;
  private final CommittedLog log;

  /** Scans the log, which must hold one group. Never writes to it. */
  public OfflineReplay(LogEngine storage, StateMachine<?> machine, Consumer<String> progress)
      throws IOException {
    this.machine = machine;
    SkipControl skipper = TypedControl.find(machine).map(TypedControl::skipper).orElseThrow();
    this.log = new CommittedLog(storage, skipper, progress);
  }

  /** Passes on the commands in this range, both ends included. */
  public void history(long from, long to, Consumer<LoggedCommand> sink) throws IOException {
    new History(log, from, to, sink).list();
  }

  /** The same with results, from a replay in a new directory below {@code scratch}. */
  public void history(
      List<Path> backups, Path scratch, long from, long to, Consumer<LoggedCommand> sink)
      throws IOException {
    new History(log, from, to, sink)
        .listWithResults(machine, backups, scratch.resolve("balsa-history"));
  }

  /** Writes a backup of the state just before this index, from the newest usable one of these. */
  public BackupInfo rewind(List<Path> backups, long before, Path output, Instant now)
      throws IOException {
    return new Rewind(log, machine).run(backups, before, output, now);
  }

  /** Writes a backup of the state without some commands. */
  public UndoResult rewind(List<Path> backups, UndoOptions options, Path output, Instant now)
      throws IOException {
    return new Undo(log, machine, options).run(backups, output, now);
  }
}
