// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.service.check.Answer.Stage;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.CheckControl.RowComparison;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the rows of members that support different application versions, which {@link
 * Comparison} keeps apart. Only {@link OddStates} lets a difference enter the findings: the
 * majority shows how far a deploy has come, and not which release is right.
 *
 * <p>The member that runs a check compares its answers. That member may have a release of Balsa
 * without this class, so an upgraded member also gathers the answers itself.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise. Times are in ticks.
 */
@NullMarked
final class ReleaseComparison {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME + ".releases");

  private final HostContext context;
  private final GroupHandle group;
  private final MemberQueries queries;
  private final CheckControl control;
  private @Nullable Gathering gathering;
  private long gatheredIndex;

  ReleaseComparison(
      HostContext context, GroupHandle group, MemberQueries queries, CheckControl control) {
    this.context = context;
    this.group = group;
    this.queries = queries;
    this.control = control;
  }

  /** This replica has hashed its state for a check, which any member may run. For any thread. */
  void onHashed(long id, long index) {
    // A member that reports a difference must also learn that it has ended.
    if (control.isAheadOfGroup() || !control.rowComparison().versions().isEmpty()) {
      group.post(() -> gather(id, index));
    }
  }

  private void gather(long id, long index) {
    close();
    gathering = new Gathering(queries, id, index, context.options.electionTicks(), group.ticks());
    gatheredIndex = index;
    group.touch();
  }

  boolean isGathering() {
    return gathering != null;
  }

  void advance(Membership members, long now) {
    if (gathering != null && gathering.advance(members, now)) {
      compare(gatheredIndex, members, gathering.answers());
      close();
    }
  }

  /** The sessions are left out, because a release may reword a rejection. */
  void compare(long index, Membership members, Map<Long, Answer> answers) {
    Map<Long, Integer> versions = new TreeMap<>();
    Map<Integer, Set<String>> hashes = new TreeMap<>();
    answers.forEach(
        (member, answer) -> {
          boolean hasHash = answer.stage() == Stage.DONE && members.contains(member);
          int version = hasHash ? control.supportedVersionOf(answer.format()) : 0;
          if (version > 0) {
            versions.put(member, version);
            hashes.computeIfAbsent(version, any -> new HashSet<>()).add(answer.text());
          }
        });
    RowComparison before = control.rowComparison();
    if (index < before.index()) {
      return;
    }
    if (differ(hashes.values())) {
      control.setRowComparison(new RowComparison(index, versions));
      if (!versions.equals(before.versions())) {
        logDifference(index, versions);
      }
    } else if (coversDifference(versions.keySet(), before, members)) {
      control.setRowComparison(new RowComparison(index, Map.of()));
    }
  }

  /** If two releases share a hash, the odd member has another cause, which the verdict reports. */
  private static boolean differ(Collection<Set<String>> hashes) {
    return hashes.stream()
        .anyMatch(one -> hashes.stream().anyMatch(other -> Collections.disjoint(one, other)));
  }

  /**
   * Whether all members that can have differed were compared, since stopping one must not end the
   * notice. If this member knows of no difference, another may know of one among any members.
   */
  private static boolean coversDifference(
      Set<Long> compared, RowComparison before, Membership members) {
    return members.members().stream()
        .filter(member -> before.versions().isEmpty() || before.versions().containsKey(member.id()))
        .allMatch(member -> compared.contains(member.id()));
  }

  private void logDifference(long index, Map<Long, Integer> versions) {
    LOG.error(
        "member {}: group {}: the rows differ between releases at index {}: {}. Either release may be wrong; stop the deploy, and do not raise the version (see docs/4-operate/runbook.md#the-rows-differ-between-releases)",
        MemberId.text(context.identity.member().id()),
        group.id(),
        index,
        versions.entrySet().stream()
            .map(
                each ->
                    "member %s supports application version %s"
                        .formatted(MemberId.text(each.getKey()), each.getValue()))
            .collect(Collectors.joining(", ")));
  }

  void close() {
    if (gathering != null) {
      gathering.close();
      gathering = null;
    }
  }
}
