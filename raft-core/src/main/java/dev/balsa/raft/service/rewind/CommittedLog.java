// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.replay.LogFingerprint;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.apply.SkipLedger;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.DirectoryState.Skip;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SkipId;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A stopped member's log, and which of its entries are known to be committed or skipped.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class CommittedLog {
  /** Small, because a database repeats its open transaction to undo a rejected command. */
  private static final int BATCH_BYTES = 16 << 10;

  private static final int PROGRESS_ENTRIES = 100_000;

  /** The verb of a cursor that reports no progress. */
  static final String SILENT = "";

  final LogIdentity identity;
  final long group;
  final long firstIndex;
  final SkipControl skipper;
  final Consumer<String> progress;
  final LogFingerprint fingerprint;

  /** The last committed configuration. */
  final Membership membership;

  private final LogEngine storage;
  private final RecoveredLog stored;
  private final long commit;
  private final NavigableMap<Long, Skip> skips = new TreeMap<>();

  /** Reads all entries, because the decision to skip one can lie anywhere after it. */
  public CommittedLog(LogEngine storage, SkipControl skipper, Consumer<String> progress)
      throws IOException {
    Set<Long> groups = storage.storedGroups();
    if (groups.size() != 1) {
      throw new IOException(
          "the log holds %s groups, but history and rewind need exactly 1; with shards, restore a backup"
              .formatted(groups.size()));
    }
    this.storage = storage;
    this.skipper = skipper;
    this.progress = progress;
    identity = storage.identity();
    group = groups.iterator().next();
    fingerprint = new LogFingerprint(storage, group);
    stored = storage.recover(group).orOutsider();
    firstIndex = stored.firstIndex();
    long snapshot = stored.snapshot().index();
    commit = Math.max(snapshot, Math.min(stored.hardState().commit(), stored.lastIndex()));
    membership = lastConfiguration(snapshot, commit).orElse(stored.snapshot().membership());
    if (membership.featureLevel() > HostSettings.FEATURE_LEVEL) {
      throw new IOException(
          "the log is at feature level %s, and this release supports level %s; use the release that wrote it"
              .formatted(membership.featureLevel(), HostSettings.FEATURE_LEVEL));
    }
    progress.accept(
        firstIndex > stored.lastIndex()
            ? "the log is compacted up to index %s, and holds no entries".formatted(snapshot)
            : "the log holds indexes %s to %s, and confirms those up to %s"
                .formatted(firstIndex, stored.lastIndex(), commit));
    findSkips();
  }

  private void findSkips() throws IOException {
    DirectoryState directory =
        Objects.requireNonNullElse(storage.directoryState(), DirectoryState.NEW);
    directory.skips().forEach(this::add);
    Cursor cursor = readUpTo(stored.lastIndex(), "scanned");
    while (cursor.hasNext()) {
      for (Entry entry : cursor.next()) {
        SkipId id = entry.type() == EntryType.NORMAL ? skipper.decisionIn(entry.data()) : null;
        if (id != null) {
          add(new Skip(group, id, entry.index() <= commit));
        }
      }
    }
  }

  private void add(Skip skip) {
    if (skip.group() == group && skip.entry().founding() == membership.founding().id()) {
      skips.merge(skip.entry().index(), skip, (known, next) -> known.isDecided() ? known : next);
    }
  }

  /** Whether the log announces a recovered founding, and has not reached its first index. */
  boolean isRecovering() {
    return membership.founding().index() > commit;
  }

  /** The last configuration above {@code after} and up to {@code last}. */
  Optional<Membership> lastConfiguration(long after, long last) {
    return stored.configurations().stream()
        .filter(entry -> entry.index() > after && entry.index() <= last)
        .max(Comparator.comparingLong(Entry::index))
        .map(entry -> MembershipCodec.decode(entry.id(), entry.data()));
  }

  /** The first index above {@code after} that may be uncommitted, or whose skip is undecided. */
  long firstUnconfirmed(long after) {
    return skips.tailMap(after, false).values().stream()
        .filter(skip -> !skip.isDecided())
        .mapToLong(skip -> skip.entry().index())
        .reduce(commit + 1, Math::min);
  }

  /** 0 if the log does not show it. */
  long termOf(long index) {
    if (index == stored.snapshot().index()) {
      return stored.snapshot().id().term();
    }
    return stored.termRuns().stream()
        .filter(run -> run.index() <= index && index <= stored.lastIndex())
        .mapToLong(EntryId::term)
        .max()
        .orElse(0);
  }

  /** The commands and raises from this index to the log's end. */
  long countCommandsFrom(long index) throws IOException {
    long count = 0;
    Cursor cursor = read(Math.max(index, firstIndex), stored.lastIndex(), SILENT);
    while (cursor.hasNext()) {
      for (Entry entry : cursor.next()) {
        count += entry.type() == EntryType.NORMAL && skipper.list(entry.data()) != null ? 1 : 0;
      }
    }
    return count;
  }

  LoggedCommand.Status statusOf(Entry entry) {
    Skip skip = skips.get(entry.index());
    if (skip != null && skip.entry().names(entry)) {
      return skip.isDecided() ? LoggedCommand.Status.SKIPPED : LoggedCommand.Status.UNCONFIRMED;
    }
    return entry.index() <= commit
        ? LoggedCommand.Status.COMMITTED
        : LoggedCommand.Status.UNCONFIRMED;
  }

  /** What a member applies for this entry. */
  Entry asApplied(Entry entry) {
    return SkipLedger.replaceIfSkipped(entry, skips.get(entry.index()), skipper);
  }

  /** An entry that the group has skipped and the machine, at this index, has not; or null. */
  @Nullable SkipId firstWronglyApplied(long applied) {
    return SkipLedger.firstWronglyApplied(skips, applied, skipper);
  }

  /** Reads from the first entry on, and reports its progress with this verb. */
  Cursor readUpTo(long last, String verb) {
    return read(firstIndex, Math.min(last, stored.lastIndex()), verb);
  }

  Cursor read(long first, long last, String verb) {
    return new Cursor(first, last, verb);
  }

  /** Reads consecutive entries in small batches. */
  final class Cursor {
    private final long first;
    private final long last;
    private final String verb;
    private long done;
    private long reported;

    private Cursor(long first, long last, String verb) {
      this.first = first;
      this.last = last;
      this.verb = verb;
    }

    boolean hasNext() {
      return first + done <= last;
    }

    List<Entry> next() throws IOException {
      if (done - reported >= PROGRESS_ENTRIES && !verb.equals(SILENT)) {
        reported += PROGRESS_ENTRIES;
        progress.accept("%s %s of %s entries".formatted(verb, reported, last - first + 1));
      }
      List<Entry> entries = storage.read(group, new IndexRange(first + done, last), BATCH_BYTES);
      if (entries.isEmpty()) {
        throw new IOException(
            "the log lacks index " + (first + done) + "; use another member's directory");
      }
      done += entries.size();
      return entries;
    }
  }
}
