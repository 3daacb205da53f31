// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.nemesis;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.process.Cluster;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Faults that a node has to help with, because nothing outside of it can cause them: it answers
 * requests that no workload makes. Other programs do not know them, and are refused these faults.
 */
abstract class Meddling implements Fault {
  private static final int ATTEMPTS = 20;

  /** Maelstrom's error for a request that a node does not know. */
  private static final int NOT_SUPPORTED = 10;

  final Cluster cluster;
  private final String name;
  private final String request;

  Meddling(String name, String request, Cluster cluster) {
    this.name = name;
    this.request = request;
    this.cluster = cluster;
  }

  @Override
  public final String name() {
    return name;
  }

  /** The request; with nothing in it it changes nothing. */
  final ObjectNode request() {
    return Json.body(request);
  }

  private static boolean isOk(ObjectNode reply) {
    return reply.path("type").asText().endsWith("_ok");
  }

  @Override
  public void prepare() throws IOException, InterruptedException {
    for (String node : cluster.names()) {
      ObjectNode answer = cluster.ask(node, request(), 10, TimeUnit.SECONDS);
      if (answer == null || answer.path("code").asInt() == NOT_SUPPORTED) {
        throw new IOException(
            "--nemesis "
                + name
                + " needs a node that answers "
                + request
                + ", as maelstrom-node does; this one "
                + (answer == null ? "does not" : "says " + answer));
      }
    }
  }

  /** Trouble on the disks of some nodes. One that is killed has a healthy disk when it returns. */
  abstract static class Disk extends Meddling {
    private final String counter;
    private List<String> troubled = List.of();
    private boolean hadEffect;

    /** {@code counter} is the field of a node's reply that counts the affected disk operations. */
    Disk(String name, String counter, Cluster cluster) {
      super(name, "balsa_disk", cluster);
      this.counter = counter;
    }

    @Override
    public final String missingEffect() {
      return "no node reported any " + counter;
    }

    /** Says in {@code request} what the trouble is, and returns it in a few words. */
    abstract String describe(ObjectNode request, RandomGenerator random);

    /** Says in {@code request} that it is over. */
    abstract void heal(ObjectNode request);

    @Override
    public final String begin(RandomGenerator random) throws InterruptedException {
      hadEffect = false;
      troubled = Faults.some(cluster.names(), random);
      ObjectNode request = request();
      String what = describe(request, random);
      tell(request);
      return troubled + what;
    }

    @Override
    public final void observe() throws InterruptedException {
      for (String node : troubled) {
        if (!hadEffect) {
          onReply(cluster.ask(node, request(), 200, TimeUnit.MILLISECONDS));
        }
      }
    }

    private void onReply(ObjectNode reply) {
      hadEffect |= reply != null && reply.path(counter).asLong() > 0;
    }

    @Override
    public final boolean end() throws InterruptedException {
      ObjectNode request = request();
      heal(request);
      tell(request);
      return hadEffect;
    }

    private void tell(ObjectNode request) throws InterruptedException {
      for (String node : troubled) {
        onReply(cluster.ask(node, request.deepCopy(), 1, TimeUnit.SECONDS));
      }
    }
  }

  /** Every sync takes long. */
  static final class SlowDisk extends Disk {
    SlowDisk(Cluster cluster) {
      super("slow-disk", "slowed_syncs", cluster);
    }

    @Override
    String describe(ObjectNode request, RandomGenerator random) {
      int millis = random.nextInt(20, 1_500);
      request.put("sync_ms", millis);
      return " sync in " + millis + " ms";
    }

    @Override
    void heal(ObjectNode request) {
      request.put("sync_ms", 0);
    }
  }

  /** No file can grow, and none be made. */
  static final class FullDisk extends Disk {
    FullDisk(Cluster cluster) {
      super("full-disk", "failed_writes", cluster);
    }

    @Override
    String describe(ObjectNode request, RandomGenerator random) {
      request.put("full", true);
      return "";
    }

    @Override
    void heal(ObjectNode request) {
      request.put("full", false);
    }
  }

  /**
   * Some nodes, and every other time all of them, lose their power at once, and with it what they
   * have not synced: killed processes alone leave that in the operating system's cache.
   */
  static final class PowerCut extends Meddling {
    private List<String> off = List.of();
    private boolean hadEffect;

    PowerCut(Cluster cluster) {
      super("power-cut", "balsa_disk", cluster);
    }

    @Override
    public String missingEffect() {
      return "no running node agreed to hold back its writes";
    }

    @Override
    public String begin(RandomGenerator random) throws InterruptedException {
      hadEffect = false;
      List<String> running = cluster.running();
      if (running.isEmpty()) {
        return "nobody runs";
      }
      off = random.nextBoolean() ? running : Faults.some(running, random);
      for (String node : off) {
        // No answer from a node that is paused: then it writes nothing either.
        ObjectNode reply =
            cluster.ask(node, request().put("hold_back", true), 500, TimeUnit.MILLISECONDS);
        hadEffect |= reply != null && isOk(reply);
      }
      // What was written before is in the cache; let there be something that is not.
      TimeUnit.MILLISECONDS.sleep(random.nextInt(50, 500));
      for (String node : off) {
        cluster.kill(node);
      }
      return off.toString();
    }

    @Override
    public boolean end() throws IOException, InterruptedException {
      cluster.restart(off);
      off = List.of();
      return hadEffect;
    }
  }

  /** Some nodes, fewer than half, lose their votes, and get them back. */
  static final class Membership extends Meddling {
    private boolean hadEffect;

    Membership(Cluster cluster) {
      super("membership", "balsa_learners", cluster);
    }

    @Override
    public String missingEffect() {
      return "no change of the voters succeeded";
    }

    @Override
    public String begin(RandomGenerator random) throws InterruptedException {
      hadEffect = false;
      int most = Math.max(1, (cluster.names().size() - 1) / 2);
      List<String> learners =
          PartitionShape.shuffle(cluster.names(), random).subList(0, 1 + random.nextInt(most));
      return learners + (change(learners) ? " do not vote" : " could not be made learners");
    }

    /** If it cannot be done now, they stay learners: a state as good as another. */
    @Override
    public boolean end() throws InterruptedException {
      change(List.of());
      return hadEffect;
    }

    /**
     * Only the leader does it, and only if a quorum can be had and who is to vote is not behind.
     */
    private boolean change(List<String> learners) throws InterruptedException {
      ObjectNode request = request();
      learners.forEach(request.putArray("learners")::add);
      for (int i = 0; i < ATTEMPTS; i++) {
        String node = cluster.names().get(i % cluster.names().size());
        ObjectNode answer = cluster.ask(node, request.deepCopy(), 1, TimeUnit.SECONDS);
        if (answer != null && isOk(answer)) {
          // A promotion proves a demotion whose reply came too late.
          hadEffect |= answer.path("changed").asBoolean(!learners.isEmpty());
          return true;
        }
      }
      return false;
    }
  }
}
