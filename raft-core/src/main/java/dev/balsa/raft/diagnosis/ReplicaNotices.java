// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.health.ReplicaNotes;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Carries {@link ReplicaNotes} in findings that older releases neither make nor read. */
@NullMarked
final class ReplicaNotices {
  private static final String GAVE_UP = "restore-given-up";
  private static final String UNCONFIRMED = "placement-unconfirmed";
  static final String TIME_LEAD = "time-lead-seconds";
  private static final long MIN_LEAD_SECONDS = 60;

  private ReplicaNotices() {}

  static Map<String, String> findingsOf(RaftNode<?> node) {
    ReplicaNotes notes = RunningNode.of(node).notes();
    Map<String, String> findings = new TreeMap<>();
    if (notes.hasGivenUpRestore()) {
      findings.put(GAVE_UP, "");
    }
    // Every start is unconfirmed for a moment, and counts as leaderless only once that lasts.
    if (node.condition().has(Limit.UNCONFIRMED) && RunningNode.of(node).isLeaderless()) {
      findings.put(UNCONFIRMED, "");
    }
    if (!notes.replacement().isEmpty()) {
      findings.put(SpareRules.OUTLOOK, notes.replacement());
    }
    // A learner's clock does not count, and with any finding it would never be called promotable.
    if (notes.timeLeadSeconds() >= MIN_LEAD_SECONDS
        && node.status().membership().isVoter(node.self().id())) {
      findings.put(TIME_LEAD, Long.toString(notes.timeLeadSeconds()));
    }
    return findings;
  }

  static List<String> of(Collection<HostReport> reports) {
    List<String> notices = new ArrayList<>();
    List<Long> groupsAhead = new ArrayList<>();
    Map<List<Long>, List<Long>> unconfirmedByHosts = new LinkedHashMap<>();
    long longestLead = 0;
    reports.stream().flatMap(StorageRules::noticeOf).forEach(notices::add);
    ServiceRules service = new ServiceRules(reports);
    for (GroupView group : service.views()) {
      new StorageRules(service, group).addNotices(notices);
      List<Long> suspects = group.hosts(replica -> replica.findings().containsKey(GAVE_UP));
      if (!suspects.isEmpty()) {
        notices.add(
            "%s: %s gave up restoreFromLeader() as the leader, and may have sent its suspect state to others; run 'balsa-admin check' (see docs/4-operate/runbook.md#a-leader-gave-up-its-restore)"
                .formatted(Step.named("group", List.of(group.id)), Step.named("host", suspects)));
      }
      List<Long> waiting = group.hosts(replica -> replica.findings().containsKey(UNCONFIRMED));
      if (!waiting.isEmpty()) {
        unconfirmedByHosts.computeIfAbsent(waiting, any -> new ArrayList<>()).add(group.id);
      }
      long lead = leadOnMajority(group);
      if (lead > 0) {
        groupsAhead.add(group.id);
        longestLead = Math.max(longestLead, lead);
      }
    }
    unconfirmedByHosts.forEach(
        (hosts, shards) ->
            notices.add(
                "%s: no calls are taken on %s until the catalog or a confirmed leader has confirmed the placement after the restart; if this lasts, give the catalog a quorum (see docs/4-operate/operating-shards.md#after-a-restart)"
                    .formatted(Step.named("shard", shards), Step.named("host", hosts))));
    notices.addAll(BuildRules.notices(service.views()));
    if (!groupsAhead.isEmpty()) {
      notices.add(
          "the replicated time of %s is up to %s s ahead of most voters' clocks, and never goes back; check the clocks (see docs/4-operate/runbook.md#replicated-time-is-ahead)"
              .formatted(Step.named("group", groupsAhead), longestLead));
    }
    return notices;
  }

  /** The lead that a majority of the voters sees at least. One slow clock proves nothing. */
  private static long leadOnMajority(GroupView group) {
    return group.current.stream()
        .filter(replica -> group.voters.contains(replica.host()))
        .map(replica -> replica.findings().getOrDefault(TIME_LEAD, ""))
        .filter(text -> text.matches("\\d{1,18}"))
        .map(Long::valueOf)
        .sorted((a, b) -> Long.compare(b, a))
        .skip(group.voters.size() / 2)
        .findFirst()
        .orElse(0L);
  }
}
