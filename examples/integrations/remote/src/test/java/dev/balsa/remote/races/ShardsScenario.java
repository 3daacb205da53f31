// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.races.IdMachine.Add;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** On three hosts, shards are created, moved, restarted and deleted while the hosts close. */
final class ShardsScenario {
  private static final long SHARD = 1;

  /** It takes no commands, so its deletion loses none that the checks expect. */
  private static final long EMPTY_SHARD = 2;

  private final Run run;
  private final List<HostFixture> fixtures = new ArrayList<>();
  private final List<RaftHost> hosts = new ArrayList<>();
  private final List<Shards<Add, Long, IdMachine>> services = new ArrayList<>();
  private final List<IdMachine> replicas = new CopyOnWriteArrayList<>();

  private ShardsScenario(Run run) {
    this.run = run;
  }

  static void play(Run run) throws Exception {
    ShardsScenario scenario = new ShardsScenario(run);
    scenario.start();
    scenario.useAndClose();
  }

  private void start() throws Exception {
    Map<Long, ThreadedTransport> network = new ConcurrentHashMap<>();
    NodeOptions options = HostFixture.options(run);
    for (long id = 1; id <= 3; id++) {
      HostFixture fixture = new HostFixture(run);
      RaftHost host =
          fixture
              .hostBuilder(id)
              .transport(new ThreadedTransport(network))
              .bootstrap(HostFixture.THREE)
              .options(options)
              .start();
      fixtures.add(fixture);
      hosts.add(host);
      services.add(Shards.on(host, Codec.of(Add.class), this::newMachine).start());
    }
    // A new catalog refuses changes until it has its hosts and its feature level.
    long startNanos = System.nanoTime();
    while (true) {
      CompletableFuture<?> creation = services.get(0).create(SHARD, Set.of(1L, 2L));
      if (Run.ends(creation, Run.DEADLINE) && !creation.isCompletedExceptionally()) {
        return;
      }
      if (System.nanoTime() - startNanos > Run.DEADLINE.toNanos()) {
        throw new IllegalStateException("the first shard is not created: " + creation);
      }
      Thread.sleep(20);
    }
  }

  private IdMachine newMachine(long shard) {
    IdMachine machine = new IdMachine(run);
    if (shard == SHARD) {
      replicas.add(machine);
    }
    return machine;
  }

  private void useAndClose() throws Exception {
    Callers callers = new Callers(run, this::call);
    callers.add(random -> callers.await(changeShard(random)));
    callers.add(
        random -> {
          var shards = services.get(random.nextInt(3));
          callers.await(run.calls.add("create", shards.create(EMPTY_SHARD, Set.of(2L, 3L))));
          run.calls.add("delete", shards.delete(EMPTY_SHARD));
        });

    callers.awaitRandomCall();
    if (run.maybe("close after the calls", 3)) {
      callers.join();
    } else {
      Thread.sleep(run.random.nextInt(500));
    }
    Run.join(hosts.stream().map(host -> run.start("closer", any -> host.close())).toList());
    replicas.forEach(IdMachine::release);
    callers.joinAfterClose();

    run.calls.checkAll(ClusterScenario.longestHistory(run, replicas));
    for (int i = 0; i < 3; i++) {
      fixtures.get(i).checkClosed(hosts.get(i));
    }
  }

  private CompletableFuture<?> changeShard(Random random) {
    var shards = services.get(random.nextInt(2));
    return switch (random.nextInt(3)) {
      case 0 -> run.calls.add("move", shards.move(SHARD, 1 + random.nextInt(2), 3));
      case 1 -> run.calls.add("resize", shards.resize(SHARD, Set.of(1L, 2L, 3L)));
      default -> run.calls.add("restartReplica", shards.restartReplica(SHARD));
    };
  }

  private CompletableFuture<?> call(Random random) {
    var shards = services.get(random.nextInt(3));
    TypedClient<Add, Long> client = shards.client(SHARD).withRetryTime(Duration.ofSeconds(1));
    return switch (random.nextInt(6)) {
      case 0, 1 -> run.calls.command("execute", client::execute);
      case 2 -> run.calls.command("proposeOnce", add -> client.proposeOnce("key" + add.id(), add));
      case 3 -> run.calls.add("read", shards.read(SHARD, IdMachine::count));
      case 4 -> run.calls.add("info", shards.info(SHARD));
      default -> {
        run.calls.add(
            "endless readWhen",
            shards.readWhen(SHARD, IdMachine::count, count -> false, Run.DEADLINE));
        yield run.calls.add("replica", shards.replica(SHARD));
      }
    };
  }
}
