// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.MemberReport;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Runs {@code raise-level}. A leader raises its group only to the level that it supports itself,
 * and also succeeds if nothing changes. So the result is taken from the hosts' reports.
 */
@NullMarked
final class LevelRaise {
  private final Calls calls;
  private final Terminal terminal;

  LevelRaise(Calls calls, Terminal terminal) {
    this.calls = calls;
    this.terminal = terminal;
  }

  void run() throws InterruptedException {
    Survey before = calls.survey();
    int level =
        before.answered.values().stream()
            .mapToInt(host -> host.report().getSupportedFeatureLevel())
            .max()
            .orElseThrow();
    Set<Long> groups = before.replicas.keySet();
    groups.forEach(group -> requireSupport(before, group, level));
    for (long group : groups) {
      if (before.group(group).getFeatureLevel() < level) {
        terminal.progress("group " + group, "raising to level " + level);
      }
      calls.onLeader(group, stub -> stub.raiseFeatureLevel(Tool.target(group, 0)));
    }
    Survey after = calls.refresh();
    for (long group : groups) {
      report(
          group,
          before.group(group).getFeatureLevel(),
          after.group(group).getFeatureLevel(),
          level);
    }
    terminal.print(Listings.groups(after, Map.of()));
  }

  private static void requireSupport(Survey survey, long group, int level) {
    for (MemberReport member : survey.group(group).getMembersList()) {
      Survey.Host host = survey.answered.get(member.getId());
      if (host != null && host.report().getSupportedFeatureLevel() < level) {
        throw new AdminException(
            "feature level %s needs every member of group %s: member %s supports level %s; upgrade or remove it first"
                .formatted(level, group, member.getId(), host.report().getSupportedFeatureLevel()));
      }
    }
  }

  private void report(long group, int from, int to, int wanted) {
    if (to < wanted) {
      throw new AdminException(
          "group %s is at feature level %s, not %s; check max_level in 'hosts', upgrade the older hosts, and repeat"
              .formatted(group, to, wanted));
    }
    terminal.progress(
        "group " + group,
        from == to ? "already at level " + to : "raised from level " + from + " to " + to);
  }
}
