// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.groups;

import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.Questions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Measures moving a shard under load among different numbers of shards. All clusters run at the
 * same time and move in turn, so that a change in the machine's speed affects them alike.
 *
 * @param sizes the number of shards in each cluster
 * @param samples the timed moves in each cluster, after as many to warm up
 */
@NullMarked
public record MovesBenchmark(List<Integer> sizes, int samples) {
  /** Runs the benchmark. Fails if a write fails, is lost or is applied twice. */
  public void run(Path directory, Figures figures) throws IOException, InterruptedException {
    List<GroupsCluster> clusters =
        sizes.stream()
            .map(size -> new GroupsCluster(size, directory.resolve("shards-" + size)))
            .toList();
    try {
      for (GroupsCluster cluster : clusters) {
        cluster.start(ShardsHost.class, ShardsHost.HOSTS);
        // Creating shards warms a JVM, so all create equally many: the rest in a discarded cluster.
        fill(cluster, Collections.max(sizes) - cluster.size);
        cluster.askAll("stop");
        fill(cluster, cluster.size);
      }
      measure(clusters.stream().map(LoadedMoves::new).toList(), figures);
    } finally {
      clusters.forEach(GroupsCluster::close);
    }
  }

  private static void fill(GroupsCluster cluster, int count)
      throws IOException, InterruptedException {
    cluster.askAll("start");
    Questions.await("the catalog's first leader", () -> cluster.askAll("ready").getMin() == 1);
    cluster.create(count);
    Questions.await("all shards to sleep", () -> cluster.askAll("awake").getMax() == 0);
  }

  private void measure(List<LoadedMoves> clusters, Figures figures)
      throws IOException, InterruptedException {
    List<LoadedMoves> order = new ArrayList<>(clusters);
    try {
      for (int i = 0; i < 2 * samples; i++) {
        for (LoadedMoves moves : order) {
          // Every cluster moves equally many shards, so that they hold equally many keys.
          double millis = moves.move(moves.cluster.lastId() - i % Collections.min(sizes));
          if (i >= samples) {
            figures.add("move one shard under load, ms", moves.cluster.size, millis);
          }
        }
        Collections.reverse(order);
      }
    } finally {
      clusters.forEach(moves -> moves.report(figures));
    }
  }
}
