// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.replay.Outcome;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Lists the commands in a range of indexes, both ends included.
 *
 * <p><b>Threads.</b> The caller's. For one call.
 */
@NullMarked
public final class History {
  private final CommittedLog log;
  private final long from;
  private final long to;
  private final Consumer<LoggedCommand> sink;
  private final CommandListing listing;

  public History(CommittedLog log, long from, long to, Consumer<LoggedCommand> sink) {
    this.log = log;
    this.from = from;
    this.to = to;
    this.sink = sink;
    this.listing = new CommandListing(log, to, "read");
  }

  public void list() throws IOException {
    listUpTo(to);
  }

  /** Replays the log to get the results. Commands that no backup precedes are listed without. */
  public void listWithResults(StateMachine<?> machine, List<Path> backups, Path scratchPrefix)
      throws IOException {
    ScratchMachine.requireUsable(machine, log);
    try (Backup backup = new BaseBackup(log).chooseForResults(backups, from);
        ScratchMachine scratch = new ScratchMachine(machine, log, scratchPrefix)) {
      long base = scratch.load(backup).index();
      if (Math.max(from, log.firstIndex) <= base) {
        log.progress.accept("the backup gives results only above index " + base);
      }
      scratch.supervise(this::onOutcome);
      scratch.replay(Math.min(to, log.firstUnconfirmed(base) - 1), "later results are unknown");
    } catch (ScratchMachine.ApplyException e) {
      // A halted group's log ends in such a command, and its operator needs the list.
      log.progress.accept("warning: " + e.getMessage());
    }
    list();
  }

  private void onOutcome(Outcome outcome) throws IOException {
    listUpTo(outcome.index() - 1);
    listing.list(
        from, outcome.index(), (command, entry) -> sink.accept(command.with(outcome.result())));
  }

  private void listUpTo(long last) throws IOException {
    listing.list(from, last, (command, entry) -> sink.accept(command));
  }
}
