// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** What the tests of sleeping groups ask of a {@link TestCluster}. */
public final class SleepingCluster {
  private SleepingCluster() {}

  static long gauge(TestMember member, String name) {
    return gauge(member.host, name);
  }

  public static long gauge(RaftHost host, String name) {
    Map<String, LongSupplier> gauges = new HashMap<>();
    host.metrics()
        .visit(
            new MetricVisitor() {
              @Override
              public void counter(Metric metric, LongSupplier value) {}

              @Override
              public void gauge(Metric metric, LongSupplier value) {
                gauges.put(metric.name(), value);
              }

              @Override
              public void histogram(Metric metric, HostMetrics.Histogram values) {}
            });
    return gauges.get(name).getAsLong();
  }

  static List<TestMember> running(TestCluster cluster) {
    return cluster.all().stream().filter(member -> member.host != null).toList();
  }

  /** Fails this replica alone and without a message, which no state machine can do. */
  static void failGroupOne(TestMember member) {
    RunningNode.of(member.node()).loop().broke(new IllegalStateException("injected"));
  }

  static long sleeping(TestMember member) {
    return gauge(member, "groups_sleeping");
  }

  static boolean isAllAsleep(TestCluster cluster) {
    return running(cluster).stream().allMatch(member -> sleeping(member) == member.nodes.size());
  }

  /** Asserts that all running replicas of the group follow one running leader, and returns it. */
  static TestMember leaderOf(TestCluster cluster, long group) {
    List<Status> all =
        running(cluster).stream()
            .filter(member -> member.isRunning(group))
            .map(member -> member.nodes.get(group).status())
            .toList();
    long leader = all.get(0).leader();
    assertThat(all)
        .as("group %d", group)
        .allMatch(status -> status.leader() == leader)
        .anyMatch(status -> status.self().id() == leader);
    return cluster.member(leader);
  }

  /**
   * Drops the messages that match from now on, and returns the list that collects their deliveries.
   */
  static List<Runnable> hold(TestCluster cluster, Predicate<Message> matches) {
    List<Runnable> held = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (matches.test(message)) {
            held.add(delivery);
          } else {
            delivery.run();
          }
        });
    return held;
  }
}
