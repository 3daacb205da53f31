// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The notices that follow from the evidence of replicas. */
@NullMarked
final class ReplicaNotices {

  private ReplicaNotices() {}

  static List<String> of(Collection<HostReport> reports) {
    List<String> notices = new ArrayList<>();
    List<Long> groupsAhead = new ArrayList<>();
    Map<List<Long>, List<Long>> unconfirmedByHosts = new LinkedHashMap<>();
    long longestLead = 0;
    reports.stream().flatMap(StorageRules::noticeOf).forEach(notices::add);
    ServiceRules service = new ServiceRules(reports);
    for (GroupView group : service.views()) {
      new StorageRules(service, group).addNotices(notices);
      List<Long> suspects = group.hosts(replica -> replica.has(Evidence.GAVE_UP));
      if (!suspects.isEmpty()) {
        notices.add(
            "%s: %s gave up restoreFromLeader() as the leader, and may have sent its suspect state to others; run 'balsa-admin check' (see docs/4-operate/runbook.md#a-leader-gave-up-its-restore)"
                .formatted(Step.named("group", List.of(group.id)), Step.named("host", suspects)));
      }
      List<Long> waiting = group.hosts(replica -> replica.has(Evidence.UNCONFIRMED));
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
                "%s: no calls are taken on %s until the catalog or a confirmed leader has confirmed the placement after the restart; if this lasts, give the catalog a quorum (see docs/4-operate/growing.md#after-a-restart)"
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
        .flatMap(replica -> replica.find(Evidence.TIME_LEAD).stream())
        .sorted((a, b) -> Long.compare(b, a))
        .skip(group.voters.size() / 2)
        .findFirst()
        .orElse(0L);
  }
}
