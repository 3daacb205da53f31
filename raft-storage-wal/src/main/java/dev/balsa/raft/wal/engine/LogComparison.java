// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.wal.inspect.GroupReport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which of several members' logs is furthest, by Raft's rule: the later term of the last readable
 * entry, then the higher index. That log has every committed entry that any of the others can
 * supply, unless it reports {@linkplain RecoveryReport#losses losses} or there are {@link
 * #warnings}. Immutable.
 */
@NullMarked
public final class LogComparison {
  private final List<RecoveryReport> logs;
  private final SortedMap<Long, List<Path>> furthest = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final SortedSet<Long> foundedTwice = new TreeSet<>();

  LogComparison(List<RecoveryReport> logs, Map<Path, Map<Long, OfflineGroup>> groups) {
    this.logs = List.copyOf(logs);
    Map<Long, EntryId> best = new TreeMap<>();
    for (RecoveryReport log : logs) {
      for (GroupReport group : log.groups()) {
        if (!isComparable(log, group)) {
          continue;
        }
        EntryId known = best.get(group.group());
        int order = known == null ? 1 : group.last().compareTo(known);
        if (order > 0) {
          best.put(group.group(), group.last());
          furthest.put(group.group(), List.of(log.directory()));
        } else if (order == 0) {
          furthest.computeIfPresent(
              group.group(),
              (id, equal) -> Stream.concat(equal.stream(), Stream.of(log.directory())).toList());
        }
      }
    }
    for (long group : foundedTwice) {
      furthest.put(group, List.of());
      warnings.add(
          "group "
              + group
              + " was founded twice, so its logs cannot be compared: "
              + foundings(group)
              + ". Find out which founding holds your data, for example from the files' dates or an export, and compare its directories alone");
    }
    for (RecoveryReport log : logs) {
      log.tombstones().forEach((id, deleted) -> maybeWarn(log, id, deleted.last(), best.get(id)));
    }
    furthest.forEach(
        (id, paths) ->
            paths.stream().findFirst().ifPresent(path -> warnOfLostCommits(id, path, groups)));
  }

  /** Members that run on backups can elect a later term without entries that were committed. */
  private void warnOfLostCommits(long id, Path best, Map<Path, Map<Long, OfflineGroup>> groups) {
    OfflineGroup chosen = groups.getOrDefault(best, Map.of()).get(id);
    groups.forEach(
        (path, stored) -> {
          OfflineGroup other = stored.get(id);
          if (chosen != null && other != null && chosen.lacksCommitOf(other)) {
            warnings.add(
                "%s has committed entries of group %s that the furthest log, %s, lacks; perhaps that one was restored from a backup. Forcing either loses the other's writes, so export both first"
                    .formatted(path, id, best));
          }
        });
  }

  /**
   * Terms and indexes mean nothing between two foundings: an empty cluster may have higher ones.
   */
  private boolean isComparable(RecoveryReport log, GroupReport group) {
    Membership own = membershipOf(log, group.group());
    long commit = Math.max(group.hardState().commit(), group.snapshot().index());
    boolean isComparable = true;
    for (RecoveryReport other : logs) {
      Membership theirs = membershipOf(other, group.group());
      Founding founding = theirs.founding();
      if (founding.supersedes(own.founding()) || own.founding().supersedes(founding)) {
        continue; // A recovery continues in a later term, so its log counts as further.
      }
      if (!founding.equals(own.founding()) && other.isFounded(group.group())) {
        if (own.founding().isCommittedAt(commit) || founding.isCommittedAt(commit)) {
          foundedTwice.add(group.group());
        }
        isComparable &= own.founding().isNone();
      } else if (founding.isNone() && own.founding().isNone() && shareNoDirectory(own, theirs)) {
        foundedTwice.add(group.group());
      }
    }
    return isComparable;
  }

  /** All that distinguishes the foundings of versions that drew no id. */
  private static boolean shareNoDirectory(Membership one, Membership other) {
    return one.members().stream()
            .anyMatch(
                each ->
                    other.contains(each.id())
                        && !each.memberId().matches(other.member(each.id()).memberId()))
        && one.members().stream()
            .noneMatch(each -> each.memberId().incarnation() != 0 && other.binds(each.memberId()));
  }

  private static Membership membershipOf(RecoveryReport log, long group) {
    return log.memberships().getOrDefault(group, Membership.NONE);
  }

  private String foundings(long group) {
    return logs.stream()
        .filter(log -> log.memberships().containsKey(group))
        .map(log -> log.directory() + " has founding " + membershipOf(log, group).founding())
        .collect(Collectors.joining(", "));
  }

  /** A tombstone does not say whether the whole group was deleted, or only this replica. */
  private void maybeWarn(RecoveryReport log, long group, EntryId last, @Nullable EntryId best) {
    if (best == null) {
      return;
    }
    int order = last.compareTo(best);
    String deletion =
        log.directory() + " deleted its replica of group " + group + " at index " + last.index();
    if (order >= 0 && !log.memberships().containsKey(group)) {
      warnings.add(
          deletion
              + ", and no other log goes further. Forcing a directory that still has the group"
              + " brings it back"
              + (order > 0 ? " without its last entries" : "")
              + "; if the whole group was deleted, ignore it here and delete it again");
    } else if (order > 0) {
      warnings.add(deletion + " and was readmitted; no log has all the entries that it held");
    }
  }

  /**
   * Deleted replicas, second foundings and lost commits that make a group's furthest log doubtful,
   * one each.
   */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** What each directory holds, in the order given. */
  public List<RecoveryReport> logs() {
    return logs;
  }

  /**
   * For each group, the directories that are furthest; several if they are equal, and none if they
   * belong to different foundings.
   */
  public SortedMap<Long, List<Path>> furthestByGroup() {
    return Collections.unmodifiableSortedMap(furthest);
  }

  /** The directories that are furthest in every group; empty if there is none. */
  public List<Path> furthest() {
    return logs.stream()
        .map(RecoveryReport::directory)
        .filter(path -> furthest.values().stream().allMatch(best -> best.contains(path)))
        .toList();
  }
}
