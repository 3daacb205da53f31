// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.replay.LogFingerprint.Match;
import dev.balsa.raft.model.Founding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Chooses the backup that a rewind starts from. */
@NullMarked
final class BaseBackup {
  /**
   * Best are those that are proven to be of this history. Of the others the newest file is the most
   * likely to be: after a return to old disks, the abandoned history has the higher indexes.
   */
  private static final Comparator<Candidate> BEST_FIRST =
      Comparator.comparing(Candidate::isProven)
          .thenComparing(each -> each.isProven ? Instant.MIN : each.takenAt)
          .thenComparingLong(Candidate::index)
          .reversed();

  private record Candidate(Path file, long index, Instant takenAt, boolean isProven) {}

  private final CommittedLog log;

  BaseBackup(CommittedLog log) {
    this.log = log;
  }

  /**
   * Verifies and returns the best intact backup that ends below {@code lowest}, and from which the
   * log leads up to {@code end}.
   */
  Backup choose(List<Path> files, long lowest, long end) throws IOException {
    List<Candidate> connected = connected(files);
    List<Candidate> usable =
        connected.stream()
            .filter(each -> each.index < lowest && end <= log.firstUnconfirmed(each.index))
            .sorted(BEST_FIRST)
            .toList();
    long oldest = connected.get(connected.size() - 1).index;
    return openFirst(usable, outOfRange(oldest, lowest <= oldest ? lowest : end));
  }

  /** The best backup below this index, or else the one that leaves the most entries to replay. */
  Backup chooseForResults(List<Path> files, long from) throws IOException {
    List<Candidate> connected = connected(files);
    Stream<Candidate> earlier =
        connected.stream().filter(each -> each.index < from).sorted(BEST_FIRST);
    Stream<Candidate> later =
        connected.stream()
            .filter(each -> each.index >= from && each.index < log.firstUnconfirmed(each.index))
            .sorted(Comparator.comparingLong(Candidate::index));
    long oldest = connected.get(connected.size() - 1).index;
    return openFirst(Stream.concat(earlier, later).toList(), outOfRange(oldest, from));
  }

  private Backup openFirst(List<Candidate> usable, IOException ifNone) throws IOException {
    IOException failure = ifNone;
    for (Candidate each : usable) {
      log.progress.accept("verifying %s, which ends at index %s".formatted(each.file, each.index));
      try {
        Backup backup = Backup.open(each.file);
        warnOfDoubts(each, backup.part(log.group));
        return backup;
      } catch (BackupException e) {
        failure = naming(each.file, e);
        log.progress.accept("cannot use " + failure.getMessage());
      }
    }
    throw failure;
  }

  private void warnOfDoubts(Candidate chosen, BackupPart part) {
    if (part.foundingId() == 0 && log.membership.originId() != log.membership.founding().id()) {
      log.progress.accept(
          "warning: the backup has no founding id; make sure that it was taken after this cluster's latest restore");
    }
    if (!chosen.isProven) {
      log.progress.accept(
          "warning: the backup names no entry that this log holds; if the cluster has returned to old copies of its disks, make sure that the backup is not of the abandoned history");
    }
  }

  /** Those from which the log continues; at least one, and the highest index first. */
  private List<Candidate> connected(List<Path> files) throws IOException {
    List<Candidate> own = ofThisLog(files);
    List<Candidate> connected =
        own.stream().filter(each -> each.index + 1 >= log.firstIndex).toList();
    if (connected.isEmpty()) {
      throw unsuitable(
          "%s ends at index %s, but the log begins only at %s, after a compaction or a recovery. No index can be reached; use a newer backup or another member's directory, or restore this backup as it is"
              .formatted(own.get(0).file, own.get(0).index, log.firstIndex));
    }
    return connected;
  }

  private List<Candidate> ofThisLog(List<Path> files) throws IOException {
    List<Candidate> own = new ArrayList<>();
    Map<Path, BackupPart> parts = new LinkedHashMap<>();
    IOException failure = unsuitable("there is no backup; name one");
    for (Path file : files) {
      try {
        BackupPart part = Backup.peek(file);
        parts.put(file, part);
        requireSameFounding(part);
        own.add(new Candidate(file, part.index(), part.takenAt(), checkHistory(part)));
      } catch (BackupException e) {
        failure = naming(file, e);
        if (files.size() > 1) {
          log.progress.accept("cannot use " + failure.getMessage());
        }
      }
    }
    if (own.isEmpty()) {
      throw failure;
    }
    own.sort(Comparator.comparingLong(Candidate::index).reversed());
    warnOfLaterFounding(parts, own);
    return own;
  }

  /** The directories from before a restore still rewind without an error. */
  private void warnOfLaterFounding(Map<Path, BackupPart> parts, List<Candidate> own) {
    Instant newest = Collections.max(own.stream().map(Candidate::takenAt).toList());
    parts.entrySet().stream()
        .filter(each -> isOfLaterFounding(each.getValue(), newest))
        .findFirst()
        .ifPresent(
            later ->
                log.progress.accept(
                    "warning: %s is of a later founding than this log. If the service has run on since that restore or recovery, this log lacks all writes since then; use a directory of the current cluster"
                        .formatted(later.getKey())));
  }

  private boolean isOfLaterFounding(BackupPart part, Instant newestOwn) {
    boolean mayBeSameService =
        part.source().origin() == log.membership.originId() || !log.membership.keepsOrigin();
    long end = log.firstUnconfirmed(Long.MAX_VALUE);
    // A recovery keeps the founding id, and a restore of an old backup may not raise the indexes.
    boolean isRecovered = Founding.generationOf(part.index()) > Founding.generationOf(end);
    boolean isRestored =
        part.foundingId() != 0
            && part.foundingId() != log.membership.founding().id()
            && (part.index() >= end || part.takenAt().isAfter(newestOwn));
    return mayBeSameService && (isRecovered || isRestored);
  }

  /**
   * Returns whether the backup is proven to be of this history. The log's entries over the state of
   * another one would give a state that never existed.
   */
  private boolean checkHistory(BackupPart part) throws IOException {
    Match match = log.fingerprint.compare(part, log.termOf(part.index()));
    if (match == Match.OTHER) {
      throw unsuitable(
          "it is of another history than this log, as after a return to old copies of the disks or a rewind without a command; use another backup");
    }
    return match == Match.SAME;
  }

  /** Another founding has other commands under the same indexes. */
  private void requireSameFounding(BackupPart part) throws BackupException {
    String ids = "group %s of service %016x in cluster %x";
    String found = ids.formatted(part.group(), part.source().origin(), part.clusterId());
    String expected = ids.formatted(log.group, log.membership.originId(), log.identity.clusterId());
    if (!found.equals(expected)) {
      throw unsuitable(
          "it holds %s, but the log belongs to %s; use a backup that this cluster took since it was last founded, restored or recovered"
              .formatted(found, expected));
    }
    // Two restores of one file with one token share those ids.
    long founding = log.membership.founding().id();
    if (part.foundingId() != 0 && part.foundingId() != founding) {
      throw unsuitable(
          "it is of founding %016x, but the log of founding %016x; use a backup that this cluster took since it was last restored"
              .formatted(part.foundingId(), founding));
    }
  }

  private BackupException outOfRange(long oldest, long before) {
    long highest = log.firstUnconfirmed(oldest);
    if (highest <= oldest) {
      return unsuitable(
          "the backup ends at index %s, but the log confirms only indexes below %s; use an older backup, or another member's directory"
              .formatted(oldest, highest));
    }
    String remedy =
        before <= oldest
            ? "An earlier one needs an older backup, at index %s or above"
                .formatted(log.firstIndex - 1)
            : "This member does not know whether index %s took effect; for a later one, copy its directory again once it has stored more writes"
                .formatted(highest);
    return unsuitable(
        "cannot rewind to before index %s; choose an index from %s to %s. %s"
            .formatted(before, oldest + 1, highest, remedy));
  }

  private static BackupException naming(Path file, BackupException failure) {
    return new BackupException(failure.reason(), file + ": " + failure.getMessage());
  }

  static BackupException unsuitable(String message) {
    return new BackupException(BackupException.Reason.UNSUITABLE, message);
  }
}
