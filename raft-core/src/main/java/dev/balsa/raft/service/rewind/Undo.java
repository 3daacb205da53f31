// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import static dev.balsa.raft.service.rewind.BaseBackup.unsuitable;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.LoggedCommand.Result.Kind;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.raft.backup.replay.LogFingerprint;
import dev.balsa.raft.backup.replay.Outcome;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.util.DataFiles;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Writes a backup of the state that the log gives without some of its commands. It replays twice in
 * one machine: first as it happened, to learn each outcome, and then without those commands.
 *
 * <p><b>Threads.</b> The caller's.
 */
@NullMarked
public final class Undo {
  private final CommittedLog log;
  private final StateMachine<?> machine;
  private final UndoOptions options;
  private final long lowest;

  public Undo(CommittedLog log, StateMachine<?> machine, UndoOptions options) {
    this.log = log;
    this.machine = machine;
    this.options = options;
    this.lowest = options.indexes().get(0);
  }

  public UndoResult run(List<Path> backups, Path output, Instant now) throws IOException {
    ScratchMachine.requireUsable(machine, log);
    long end = findEnd();
    Path changeList = output.resolveSibling(output.getFileName() + ".changes.txt");
    try (Backup backup = new BaseBackup(log).choose(backups, lowest, end);
        ScratchMachine scratch = new ScratchMachine(machine, log, output);
        OutcomeFile original = new OutcomeFile(scratch.file("outcomes"))) {
      scratch.load(backup);
      long baseBytes = scratch.derivedStateBytes();
      scratch.supervise(original::add);
      scratch.replay(end - 1, Rewind.REMEDY);
      requireThatAllRan(original);

      log.progress.accept("starting again, without " + options.indexes());
      scratch.load(backup);
      requireReplaced(baseBytes, scratch.derivedStateBytes());
      Comparison comparison = replayWithout(scratch, original, end);
      DataFiles.rename(scratch.file("changes"), changeList);
      comparison.ids.warning().ifPresent(log.progress);
      requireAccepted(comparison, changeList);
      // The result must never be the base of another rewind of this log.
      BackupInfo info =
          new Rewind(log, machine)
              .write(scratch, backup, end - 1, LogFingerprint.NO_HISTORY, output, now);
      return new UndoResult(info, comparison.changes(), changeList);
    }
  }

  /** The first index that is not replayed. */
  private long findEnd() throws IOException {
    long end = options.end().orElseGet(() -> log.firstUnconfirmed(lowest - 1));
    long dropped = log.countCommandsFrom(end);
    // Another member may have acknowledged them.
    if (dropped > 0 && options.end().isEmpty()) {
      throw unsuitable(
          "this member does not know whether its last %s commands, from index %s on, took effect; use the directory of a member that confirms more, or drop them with --before=%s"
              .formatted(dropped, end, end));
    }
    long highest = options.indexes().get(options.indexes().size() - 1);
    if (highest >= end) {
      throw unsuitable(
          "cannot remove index %s, because the log confirms only indexes below %s; check the index, or use another member's directory"
              .formatted(highest, end));
    }
    if (dropped > 0) {
      log.progress.accept("warning: %s commands from index %s on are lost".formatted(dropped, end));
    }
    return end;
  }

  /** Removing a retry would report success, and leave the command's effect in the state. */
  private void requireThatAllRan(OutcomeFile original) throws IOException {
    try (OutcomeFile.Reader outcomes = original.read()) {
      for (long index : options.indexes()) {
        Outcome outcome = outcomes.at(index);
        if (outcome == null || outcome.is(Kind.RAISE)) {
          throw unsuitable(
              "index %s is not a command of the service; choose one in history".formatted(index));
        } else if (!outcome.hasRun()) {
          throw unsuitable(
              "apply did not run at index %s (%s); %s"
                  .formatted(index, outcome.result(), adviceFor(outcome, original)));
        } else if (outcome.is(Kind.REJECTED)) {
          log.progress.accept(
              "warning: index %s was rejected, so removing it changes nothing".formatted(index));
        }
      }
    }
  }

  private static String adviceFor(Outcome attempt, OutcomeFile original) throws IOException {
    long ran = attempt.is(Kind.RETRY) ? attempt.answerIndex() : 0;
    try (OutcomeFile.Reader outcomes = original.read()) {
      for (Outcome each = outcomes.next(); each != null; each = outcomes.next()) {
        if (attempt.is(Kind.RETRY)) {
          // The first attempt may have been skipped.
          ran = each.index() == ran && !each.hasRun() ? 0 : ran;
        } else if (ran < attempt.index() && isAnswered(each, attempt.request())) {
          ran = each.answerIndex();
        }
      }
    }
    return ran == 0
        ? "no attempt of this command has run in the replayed entries, so leave that index out"
        : "this command ran at index %s, so name that one".formatted(ran);
  }

  private static boolean isAnswered(Outcome outcome, String request) {
    return outcome.hasRun() && !request.isEmpty() && outcome.request().equals(request);
  }

  /** What is left of the first replay would bring the removed commands' effects into the result. */
  private static void requireReplaced(long firstBytes, long secondBytes) throws IOException {
    if (firstBytes != secondBytes) {
      throw new IOException(
          "restoreState keeps a part of the earlier state: the same backup gave a snapshot of %s bytes in the new machine, and of %s after the first replay. Make it replace each collection, or clear it first, and repeat the rewind"
              .formatted(firstBytes, secondBytes));
    }
  }

  private Comparison replayWithout(ScratchMachine scratch, OutcomeFile original, long end)
      throws IOException {
    try (OutcomeFile.Reader outcomes = original.read();
        Writer list = openPrivate(scratch.file("changes"))) {
      Comparison comparison = new Comparison(log, options.indexes(), outcomes, list);
      scratch.supervise(comparison);
      scratch.replay(
          end - 1,
          "it fails only without the removed commands, so remove it too if it is a command, or rewind to before that index");
      return comparison;
    }
  }

  /** The list holds clients' data, as a backup does. */
  private static Writer openPrivate(Path file) throws IOException {
    var channel =
        DataFiles.openPrivate(
            file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
    return new BufferedWriter(
        new OutputStreamWriter(Channels.newOutputStream(channel), StandardCharsets.UTF_8));
  }

  /** Their callers were told that those commands had succeeded. */
  private void requireAccepted(Comparison comparison, Path changeList) throws IOException {
    if (comparison.firstRejected != 0 && !options.acceptsRejections()) {
      throw unsuitable(
          "commands that had succeeded are now rejected, the first at index %s, so no backup is written:%n%s%nRead %s, and repeat with --accept-rejections if they may be lost"
              .formatted(
                  comparison.firstRejected,
                  comparison.changes().stream()
                      .map(changes -> "  " + changes)
                      .collect(Collectors.joining(System.lineSeparator())),
                  changeList));
    }
    // If such a result is an id, the commands that name it now act on another row.
    if (comparison.ids.warning().isPresent() && !options.acceptsChanges()) {
      throw unsuitable(
          "later commands now have other results than their callers got, so no backup is written. Read %s, and repeat with --accept-changes if none of those results is an id that a later command names"
              .formatted(changeList));
    }
  }
}
