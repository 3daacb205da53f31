// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.locks.DivisibleLocks.Acquire;
import dev.balsa.examples.locks.DivisibleLocks.Command;
import dev.balsa.examples.locks.DivisibleLocks.Freeze;
import dev.balsa.examples.locks.DivisibleLocks.Keep;
import dev.balsa.examples.locks.DivisibleLocks.Part;
import dev.balsa.examples.locks.DivisibleLocks.Release;
import dev.balsa.examples.locks.DivisibleLocks.Renew;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the steps of docs/4-operate/dividing.md in virtual time. Shard 1 is on hosts 1 to 3, and the
 * copies go to hosts 4 to 6.
 */
class DivisionTest {
  private static final String FREEZE = "first";
  private static final int PARTS = 4;
  private static final int LOCKS = 12;
  private static final int HOUR_SECONDS = 3600;
  private static final int MAX_SHORT_LEASE_SECONDS = 20;
  private static final int MAX_ATTEMPTS = 200;

  /** A client's request. It has a token once that was acknowledged. */
  private static final class Request {
    final Acquire command;
    long token;

    Request(Acquire command) {
      this.command = command;
    }
  }

  /** Records what any replica of a shard does. A replay repeats the same records. */
  private final class Observed extends DivisibleLocks {
    private final long shard;

    Observed(long shard) {
      this.shard = shard;
    }

    @Override
    protected Long apply(Command command, long index) {
      Long result = super.apply(command, index);
      if (command instanceof Acquire acquire) {
        grants.computeIfAbsent(acquire.owner(), any -> new HashSet<>()).add(result);
      }
      return result;
    }

    @Override
    public void onTime(Instant now) {
      Set<String> ended = new HashSet<>(state().tickets().keySet());
      super.onTime(now);
      ended.removeAll(state().tickets().keySet());
      ended.forEach(owner -> expiries.computeIfAbsent(owner, any -> new HashSet<>()).add(shard));
    }
  }

  @TempDir Path root;
  private ManualShards cluster;
  private final Map<Long, Shards<Command, Long, DivisibleLocks>> hosts = new TreeMap<>();
  private final List<Request> requests = new ArrayList<>();

  /** By owner: the tokens that were issued, and the shards in which the lease has ended. */
  private final Map<String, Set<Long>> grants = new HashMap<>();

  private final Map<String, Set<Long>> expiries = new HashMap<>();
  private Random random = new Random(0);
  private boolean hasFaults;

  private void start(long id) {
    hosts.put(
        id,
        cluster.start(
            id,
            (host, founders) ->
                Shards.<Command, Long, DivisibleLocks>on(
                        host, DivisibleLocks.PROTOCOL.commands(), Observed::new)
                    .founders(founders)
                    .supportedVersion(2)
                    .start()));
  }

  private void begin() {
    cluster = new ManualShards(root);
    LongStream.rangeClosed(1, 6).forEach(this::start);
    for (long id = 4; id <= 6; id++) {
      cluster.await(hosts.get(1L).addHost(id, "m" + id));
    }
    cluster.await(hosts.get(1L).create(1, Set.of(1L, 2L, 3L)));
    cluster.run(Duration.ofSeconds(2));
    cluster.await(hosts.get(1L).raiseVersion(2));
  }

  private long anyHostOf(long shard) {
    return (shard == 1 ? 1L : 4L) + random.nextInt(3);
  }

  /** One attempt on a host of the shard, during which any host, or all, may crash. */
  private <T> CompletableFuture<T> attempt(
      long shard, Function<Shards<Command, Long, DivisibleLocks>, CompletableFuture<T>> call) {
    long host = anyHostOf(shard);
    CompletableFuture<T> result = call.apply(hosts.get(host));
    if (hasFaults && random.nextInt(3) == 0) {
      for (int steps = random.nextInt(1 << random.nextInt(9)); steps > 0; steps--) {
        cluster.step();
      }
      List<Long> victims =
          switch (random.nextInt(8)) {
            case 0 -> List.copyOf(hosts.keySet());
            case 1, 2, 3 -> List.of(host);
            default -> List.of(1L + random.nextInt(6));
          };
      victims.forEach(cluster::crash);
      cluster.run(Duration.ofMillis(random.nextInt(1_500)));
      victims.forEach(this::start);
      if (victims.contains(host)) {
        return CompletableFuture.failedFuture(new IllegalStateException("the reply is lost"));
      }
    }
    cluster.runUntil(result::isDone);
    return result;
  }

  /** Repeats the call until it succeeds, or the machine rejects it. */
  private <T> CompletableFuture<T> insist(
      long shard, Function<Shards<Command, Long, DivisibleLocks>, CompletableFuture<T>> call) {
    for (int count = 1; ; count++) {
      CompletableFuture<T> result = attempt(shard, call);
      if (!result.isCompletedExceptionally() || !codeOf(result).isEmpty()) {
        return result;
      }
      assertThat(count).as("attempts; the last: %s", result).isLessThan(MAX_ATTEMPTS);
      cluster.run(Duration.ofMillis(200));
    }
  }

  /** The code of the machine's rejection; empty for any other outcome. */
  private static String codeOf(CompletableFuture<?> call) {
    Throwable failure = call.handle((value, thrown) -> thrown).join();
    return failure != null && RaftException.from(failure).reasonName().equals("DECLINED")
        ? RaftException.from(failure).code()
        : "";
  }

  /** As {@code balsa-admin call}, whose repeat is a new command. */
  private CompletableFuture<Applied<Long>> send(long shard, Command command) {
    return insist(shard, shards -> shards.client(shard).propose(command));
  }

  private CompletableFuture<Applied<Long>> send(long shard, String key, Command command) {
    return insist(shard, shards -> shards.client(shard).proposeOnce(key, command));
  }

  /** As {@link RoutingClient#call}. */
  private long route(Acquire acquire) {
    long shard = RoutingClient.shardOf(acquire.lock());
    for (String key = acquire.owner(); ; key += "/divided") {
      var answer = send(shard, key, acquire);
      if (!codeOf(answer).equals("frozen")) {
        return answer.join().value();
      }
      holder(shard, acquire.lock()).join();
    }
  }

  private CompletableFuture<Long> holder(long shard, String lock) {
    return insist(shard, shards -> shards.<Long>read(shard, locks -> locks.holder(lock)));
  }

  private void copy(long shard) throws IOException {
    Backup backup = cluster.save(insist(1, shards -> shards.capture(1)).join());
    insist(shard, shards -> shards.createFrom(shard, Set.of(4L, 5L, 6L), backup, 1)).join();
  }

  private CompletableFuture<Applied<Long>> keep(long shard, String freeze, int part) {
    return send(shard, new Keep(freeze, new Part(part, PARTS)));
  }

  /** A client that has not been stopped yet makes one attempt, and may never see the answer. */
  private void request(boolean waits) {
    int lease = random.nextBoolean() ? HOUR_SECONDS : 1 + random.nextInt(MAX_SHORT_LEASE_SECONDS);
    Acquire acquire = new Acquire("owner" + requests.size(), "lock" + random.nextInt(LOCKS), lease);
    Request request = new Request(acquire);
    requests.add(request);
    var call =
        hosts
            .get(anyHostOf(1))
            .client(1)
            .proposeOnce(acquire.owner(), acquire)
            .thenAccept(applied -> request.token = applied.value());
    if (waits) {
      cluster.await(call);
    }
  }

  private void requestSome() {
    for (int left = random.nextInt(4); left > 0; left--) {
      request(false);
      cluster.step();
    }
  }

  /** Run more with -Dseeds=N. */
  static LongStream seeds() {
    return LongStream.range(0, Integer.getInteger("seeds", 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void locksKeysTokensAndDeadlinesSurviveCrashesAtAnyStep(long seed) throws IOException {
    random = new Random(seed * 0x9e3779b97f4a7c15L);
    begin();
    while (requests.size() < 2 * LOCKS) {
      request(true);
    }

    hasFaults = true;
    requestSome();
    assertThat(codeOf(send(1, new Freeze(FREEZE)))).isIn("", "frozen");
    for (long shard = 2; shard <= PARTS; shard++) {
      requestSome();
      copy(shard);
    }
    for (int part : new int[] {1, 2, 3, 0}) {
      requestSome();
      keep(RoutingClient.SHARDS[part], FREEZE, part).join();
      if (random.nextInt(4) == 0) {
        copy(2 + random.nextInt(3)); // the operator repeats an earlier step
      }
    }
    hasFaults = false;

    assertThatRetriesRunOnce();
    cluster.run(Duration.ofSeconds(MAX_SHORT_LEASE_SECONDS + 5));
    assertThatShortLeasesHaveEndedOnce();
    for (int lock = 0; lock < LOCKS; lock++) {
      assertThatOnlyItsShardServes("lock" + lock);
    }
  }

  private void assertThatRetriesRunOnce() {
    for (Request request : requests) {
      long token = route(request.command);
      assertThat(request.token).isIn(0L, token);
      assertThat(route(request.command)).isEqualTo(token);
      assertThat(grants.get(request.command.owner())).containsExactly(token);
      request.token = token;
    }
  }

  private void assertThatShortLeasesHaveEndedOnce() {
    for (Request request : requests) {
      assertThat(expiries.getOrDefault(request.command.owner(), Set.of()))
          .as("the shards that have ended %s", request.command)
          .hasSize(request.command.leaseSeconds() == HOUR_SECONDS ? 0 : 1);
    }
  }

  private void assertThatOnlyItsShardServes(String lock) {
    List<Request> queue = requests.stream().filter(it -> it.command.lock().equals(lock)).toList();
    long token = route(new Acquire("late for " + lock, lock, HOUR_SECONDS));
    assertThat(queue).allMatch(earlier -> earlier.token < token);
    long oldest =
        queue.stream()
            .filter(it -> it.command.leaseSeconds() == HOUR_SECONDS)
            .mapToLong(it -> it.token)
            .min()
            .orElse(token);
    for (long shard : RoutingClient.SHARDS) {
      if (shard == RoutingClient.shardOf(lock)) {
        assertThat(holder(shard, lock).join()).isEqualTo(oldest);
      } else {
        assertThat(codeOf(holder(shard, lock))).isEqualTo("wrong-shard");
        assertThat(codeOf(send(shard, new Acquire("astray", lock, 1)))).isEqualTo("wrong-shard");
      }
    }
  }

  @Test
  @Tag("slow")
  void onlyACopyFromThisFreezeKeepsAPart() throws IOException {
    begin();
    copy(5);
    send(1, new Freeze("abandoned")).join();
    copy(6);
    copy(7);
    keep(7, "abandoned", 1).join();
    send(1, new Keep("abandoned", new Part(0, 1))).join();
    assertThat(codeOf(send(1, new Freeze("abandoned")))).isEqualTo("stale");
    send(1, new Acquire("zoe", "printer", HOUR_SECONDS)).join();

    send(1, new Freeze(FREEZE)).join();
    copy(2);
    for (long stale = 5; stale <= 7; stale++) {
      assertThat(codeOf(keep(stale, FREEZE, 1))).isEqualTo("stale");
    }
    for (Command command :
        List.of(new Renew("zoe", "printer"), new Release("zoe", "printer"), new Freeze("other"))) {
      assertThat(codeOf(send(2, command))).isEqualTo("frozen");
    }
    assertThat(codeOf(holder(1, "printer"))).isEqualTo("frozen");
    assertThat(codeOf(keep(2, FREEZE, PARTS))).isEqualTo("part");
    keep(2, FREEZE, 1).join();
    assertThat(codeOf(keep(2, FREEZE, 2))).isEqualTo("stale");

    keep(1, FREEZE, 0).join();
    copy(3);
    assertThat(codeOf(keep(3, FREEZE, 2))).isEqualTo("stale");
    assertThat(codeOf(send(1, new Renew("zoe", "")))).isEqualTo("wrong-shard");
    send(1, new Freeze("second")).join();
    assertThat(codeOf(send(1, new Keep("second", new Part(1, 8))))).isEqualTo("part");
    send(1, new Keep("second", new Part(4, 8))).join();
  }
}
