// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.LoggedCommand.Result.Kind;
import dev.balsa.raft.backup.UndoResult.Changes;
import dev.balsa.raft.backup.replay.Outcome;
import dev.balsa.raft.backup.replay.ReplaySupervisor;
import java.io.IOException;
import java.io.Writer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Supervises the replay without the removed commands, and lists the results that differ from those
 * of the replay with them.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class Comparison implements ReplaySupervisor {
  private final CommittedLog log;
  private final Set<Long> removed;
  private final OutcomeFile.Reader original;
  private final Writer list;
  private final CommandListing listing;
  private final Map<String, Changes> byType = new TreeMap<>();

  final ShiftedIds ids = new ShiftedIds();

  /** The first command that had succeeded and is now rejected; 0 if there is none. */
  long firstRejected;

  Comparison(CommittedLog log, List<Long> removed, OutcomeFile.Reader original, Writer list) {
    this.log = log;
    this.removed = Set.copyOf(removed);
    this.original = original;
    this.list = list;
    this.listing = new CommandListing(log, Long.MAX_VALUE, CommittedLog.SILENT);
  }

  @Override
  public @Nullable Outcome earlier(long index) throws IOException {
    return original.at(index);
  }

  @Override
  public boolean isRemoved(long index) {
    return removed.contains(index);
  }

  @Override
  public void onOutcome(Outcome now) throws IOException {
    Outcome then = Objects.requireNonNull(earlier(now.index()));
    if (isRemoved(now.index())) {
      return;
    }
    if (then.endsLike(now)) {
      if (ids.isSearching() && now.is(Kind.RETURNED)) {
        listing.list(now.index(), now.index(), (command, entry) -> ids.onCommand(command));
      }
      return;
    }
    // Later commands were written for the version and the schema that the raise had left.
    if (then.is(Kind.RAISE)) {
      throw BaseBackup.unsuitable(
          "the raise at index %s ended at %s, but now ends differently, at %s; keep the commands that its migration depends on, or rewind to before that index"
              .formatted(now.index(), then.result().text(), now.result().text()));
    }
    if (then.is(Kind.RETURNED)) {
      add(then, now);
    }
  }

  private void add(Outcome then, Outcome now) throws IOException {
    int rejections = now.is(Kind.RETURNED) ? 0 : 1;
    if (rejections > 0 && firstRejected == 0) {
      firstRejected = now.index();
    }
    listing.list(
        now.index(),
        now.index(),
        (command, entry) -> {
          list.write(command.with(then.result()) + "\t" + now.result() + System.lineSeparator());
          String type = String.valueOf(log.skipper.typeOf(entry.data()));
          byType.merge(type, new Changes(type, 1 - rejections, rejections), Comparison::sum);
          ids.onCommand(command);
          if (rejections == 0) {
            ids.onChanged(command, then.result(), now.result());
          }
        });
  }

  private static Changes sum(Changes a, Changes b) {
    return new Changes(
        a.type(), a.otherResults() + b.otherResults(), a.rejections() + b.rejections());
  }

  List<Changes> changes() {
    return List.copyOf(byType.values());
  }
}
