// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.outbox;

import dev.balsa.examples.outbox.Relay.Receiver;
import dev.balsa.examples.outbox.Stock.Command;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.shard.Shards;
import dev.balsa.spring.BalsaCustomizer;
import dev.balsa.spring.ShardedService;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Runs a relay for each shard that has a replica on this host. */
@SuppressWarnings("FutureReturnValueIgnored") // the callback also runs after a failure
@Configuration(proxyBeanMethods = false)
class ShardedOutbox implements BalsaCustomizer, NodeListener {
  private final Map<Long, Stock> running = new ConcurrentHashMap<>();

  @Bean
  ShardedService<Command, Long, Stock> stock(LongFunction<Receiver> receivers) {
    return ShardedService.of(Command.CODEC, shard -> new Stock())
        .with(shards -> shards.onStart(replica -> startRelay(replica, receivers)));
  }

  private void startRelay(Shards.Replica<Long, Stock> replica, LongFunction<Receiver> receivers) {
    long shard = replica.node().group();
    Stock stock = replica.machine();
    running.put(shard, stock);
    replica.node().terminated().whenComplete((done, failure) -> running.remove(shard, stock));
    Relay.attach(replica.node(), stock, receivers.apply(shard));
  }

  @Override
  public void host(RaftHostBuilder host) {
    host.listener(this);
  }

  @Override
  public void onLeaderReady(long shard, long term) {
    Stock stock = running.get(shard);
    if (stock != null) {
      stock.onOutboxChange.run();
    }
  }
}
