// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.MixCaller.Kind;
import dev.balsa.raft.service.MixCaller.Result;
import dev.balsa.raft.service.MixCaller.Way;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;

/**
 * Draws a cluster and its callers from a seed, and runs them for 120 s of virtual time. Callers
 * that do not await their results need at most 80 % of the machine, but every fourth seed adds a
 * flood.
 */
final class Mix {
  static final long LOAD_MILLIS = 120_000;
  private static final long DRAIN_MILLIS = 60_000;

  private enum Setting {
    PLAIN,
    DISTANT,
    FAILOVER,
    SHARDS,
    BYTES
  }

  private final Random random;
  private final boolean hasFlood;
  private final Setting setting;
  private final boolean isSpread;
  private final MixCluster cluster = new MixCluster();
  private final List<MixCaller> callers = new ArrayList<>();
  private final List<MixCaller> withDeadline = new ArrayList<>();
  private String description;
  private long silenceAt = -1;

  /** The results, in the order in which the callers were drawn. */
  record Run(String description, List<Result> callers) {}

  static boolean hasFlood(long seed) {
    return seed % 4 == 0;
  }

  /** The reference, in which no caller has a deadline but a flood. */
  static Run inArrivalOrder(long seed) {
    Mix mix = new Mix(seed);
    mix.cluster.switchAdmissionOff();
    return mix.run();
  }

  /** Some callers get a deadline of twice their wait in arrival order, plus 1 s. */
  static Run withAdmission(long seed, Run inArrivalOrder) {
    Mix mix = new Mix(seed);
    for (MixCaller caller : mix.withDeadline) {
      long slowest = inArrivalOrder.callers().get(mix.callers.indexOf(caller)).slowest();
      caller.deadline = 2 * slowest + 1000 + SlowGroup.STEP_MILLIS;
    }
    return mix.run();
  }

  /** Also runs on a release without the switch. */
  static Run withoutDeadlines(long seed) {
    return new Mix(seed).run();
  }

  private Mix(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    hasFlood = hasFlood(seed);
    // A machine on bytes has one line, which a flood would share with the light caller.
    setting =
        random.nextBoolean()
            ? Setting.PLAIN
            : List.of(Setting.values()).get(1 + random.nextInt(hasFlood ? 3 : 4));
    isSpread = random.nextInt(3) == 0;
    drawCluster();
    long percent = hasFlood ? pick(10, 20, 30) : pick(10, 30, 40, 60, 70, 80);
    long first = percent * pick(100, 100, 50, 80) / 100;
    drawFront(first);
    if (first < percent) {
      drawFront(percent - first);
    }
    drawLight();
    if (hasFlood) {
      drawFlood();
    }
    for (int others = random.nextInt(2) + (hasFlood ? 0 : 1); others > 0; others--) {
      drawOther();
    }
  }

  private long pick(long... values) {
    return values[random.nextInt(values.length)];
  }

  private void drawCluster() {
    long amount =
        switch (setting) {
          case PLAIN -> 0;
          case DISTANT -> pick(50, 100);
          case FAILOVER -> pick(20_000, 60_000);
          case SHARDS -> pick(2, 4);
          case BYTES -> pick(50, 100);
        };
    description = setting + " " + amount;
    switch (setting) {
      case PLAIN -> {}
      case DISTANT -> cluster.delayLinks(amount);
      case FAILOVER -> silenceAt = amount;
      case SHARDS -> {
        while (cluster.shardCount() < amount) {
          cluster.addShard();
        }
      }
      case BYTES -> cluster.addByteMachine(amount);
    }
  }

  /** No caller uses a leader that will go silent, because such calls fail in any order. */
  private long member(Random from, boolean isAny) {
    long offset = setting == Setting.FAILOVER ? 1 : 0;
    offset += isAny ? from.nextInt(3 - (int) offset) : 0;
    return (cluster.leader - 1 + offset) % 3 + 1;
  }

  private Way way() {
    Way drawn = List.of(Way.values()).get(random.nextInt(Way.values().length));
    return setting == Setting.FAILOVER ? Way.SESSION : drawn;
  }

  private int shard() {
    return random.nextInt(cluster.shardCount());
  }

  private MixCaller add(Kind kind, String what) {
    MixCaller caller = new MixCaller(cluster, kind, what, random.nextLong());
    callers.add(caller);
    if (!hasFlood && kind != Kind.IMPORT && random.nextInt(4) == 0) {
      withDeadline.add(caller);
    }
    return caller;
  }

  /** With that mean. One varying command in ten costs five and a half times as much. */
  private static LongSupplier costOf(MixCaller caller, long millis, boolean varies) {
    return () -> !varies ? millis : caller.random.nextInt(10) == 0 ? millis * 11 / 2 : millis / 2;
  }

  private void drawFront(long percent) {
    long member = member(random, isSpread);
    long millis = pick(10, 20, 50);
    int shard = shard();
    Way way = way();
    boolean isRandom = random.nextBoolean();
    boolean varies = random.nextInt(3) == 0;
    boolean isPatient = !hasFlood && random.nextInt(8) == 0;
    String what =
        "%s%% of %s ms on %s/%s %s%s%s%s"
            .formatted(
                percent,
                millis,
                member,
                shard,
                way,
                isRandom ? " random" : "",
                varies ? " varying" : "",
                isPatient ? " patient" : "");
    MixCaller front = add(Kind.FRONT, what);
    var connection = front.new Connection(shard, way, isPatient);
    LongSupplier cost = costOf(front, millis, varies);
    front.steady(10.0 * percent / millis, isRandom, 0, cost, each -> connection.send(member, each));
  }

  private void drawLight() {
    long member = member(random, isSpread);
    int shard = shard();
    MixCaller light = add(Kind.LIGHT, "on %s/%s".formatted(member, shard));
    var connection = light.new Connection(shard, way(), false);
    light.steady(1, false, 0, () -> 1, each -> connection.send(member, each));
  }

  private void drawFlood() {
    long times = pick(2, 5);
    int count = (int) pick(1, 1, 10);
    Way way = way();
    String what = "%s with %sx %s%s".formatted(count, times, way, isSpread ? " spread" : "");
    MixCaller flood = add(Kind.FLOOD, what);
    flood.deadline = way == Way.SESSION ? 0 : pick(0, 0, 1500, 10_000);
    for (int i = 0; i < count; i++) {
      long member = member(random, isSpread);
      var connection = flood.new Connection(shard(), way, false);
      flood.steady(
          20.0 * times / count, true, 5000, () -> 50, each -> connection.send(member, each));
    }
  }

  private void drawOther() {
    long member = member(random, isSpread);
    long from = 2000 + 1000L * random.nextInt(8);
    long millis = pick(10, 20, 50, 100);
    long count = pick(100, 300, 600, 1200, 2400) / millis;
    int shard = shard();
    Way way = way();
    String what = "%s x %s ms on %s/%s %s".formatted(count, millis, member, shard, way);
    switch (random.nextInt(8)) {
      case 0, 1, 2, 3 -> drawWorkers(what, from, count, millis, member, shard, way);
      case 4 -> {
        MixCaller importer = add(Kind.IMPORT, what);
        var connection = importer.new Connection(shard, Way.SESSION, true);
        for (int i = 0; i < count; i++) {
          importer.worker(from, () -> 0, () -> millis, each -> connection.send(member, each));
        }
      }
      case 5 -> {
        long each = random.nextBoolean() ? millis : Math.min(1200, count * millis);
        long threads = Math.max(1, Math.min(1200, count * millis) / each);
        MixCaller readers =
            add(Kind.READER, "%s x %s ms on %s/%s".formatted(threads, each, member, shard));
        var handle = cluster.handle(shard, member);
        for (int i = 0; i < threads; i++) {
          readers.worker(from, () -> 0, () -> each, t -> handle.read(m -> SlowGroup.spend(t)));
        }
      }
      case 6 -> {
        long each = pick(500, 2000);
        MixCaller slow = add(Kind.OTHER, "long %s ms on %s/%s".formatted(each, member, shard));
        var connection = slow.new Connection(shard, way, false);
        slow.worker(from, () -> 3 * each, () -> each, t -> connection.send(member, t));
      }
      default -> {
        long size = pick(2000, 4000, 8000) / millis;
        MixCaller burst =
            add(
                Kind.OTHER,
                "burst %s x %s ms on %s/%s %s".formatted(size, millis, member, shard, way));
        var connection = burst.new Connection(shard, way, false);
        burst.burst(from, size, millis, each -> connection.send(member, each));
      }
    }
  }

  private void drawWorkers(
      String what, long from, long count, long millis, long member, int shard, Way way) {
    boolean areApart = count <= 60 && random.nextBoolean();
    boolean rotate = random.nextInt(4) == 0;
    boolean varies = random.nextInt(3) == 0;
    long think = pick(0, 0, 200, 1000);
    long ramp = pick(0, 0, 0, 10_000, 60_000);
    MixCaller workers =
        add(
            Kind.OTHER,
            "%s %s%s%s, think %s, ramp %s"
                .formatted(
                    areApart ? "workers" : "pool",
                    what,
                    rotate ? " rotating" : "",
                    varies ? " varying" : "",
                    think,
                    ramp));
    var shared = workers.new Connection(shard, way, false);
    for (int i = 0; i < count; i++) {
      var connection = areApart ? workers.new Connection(shard, way, false) : shared;
      workers.worker(
          from + ramp * i / count,
          () -> (long) (2 * think * workers.random.nextDouble()),
          costOf(workers, millis, varies),
          each -> connection.send(rotate ? member(workers.random, true) : member, each));
    }
  }

  private Run run() {
    try (cluster) {
      for (long now = 0; now < LOAD_MILLIS; now += SlowGroup.STEP_MILLIS) {
        if (now == silenceAt) {
          cluster.silenceLeader();
        }
        callers.forEach(MixCaller::step);
        cluster.step();
      }
      for (long now = 0;
          now < DRAIN_MILLIS && callers.stream().anyMatch(caller -> caller.open > 0);
          now += SlowGroup.STEP_MILLIS) {
        cluster.step();
      }
      return new Run(description, callers.stream().map(MixCaller::result).toList());
    }
  }
}
