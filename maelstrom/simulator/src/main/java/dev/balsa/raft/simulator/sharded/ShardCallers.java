// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.simulator.client.Clients;
import dev.balsa.raft.simulator.client.Operation;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** The remote clients of a sharded service. */
@NullMarked
final class ShardCallers<R> extends Clients<Server<R>> {
  static final int CLIENTS = 4;
  private static final int EXECUTE_ONE_IN = 4;

  /** The shards that have answered a call. */
  final Set<Long> served = new TreeSet<>();

  /** The cluster's only host, while the others wait to be admitted and so take no calls; or 0. */
  long onlyHost;

  long uncheckedRejections;
  String lastFailure = "none";

  /** Makes their calls meet full session tables. */
  final FullTables tables;

  private final Deployment<R> world;
  private final SeededRandom executes;

  ShardCallers(Deployment<R> world) {
    super(world, new Pace(1, 400, 0));
    this.world = world;
    this.tables = new FullTables(world);
    this.executes = world.chance().fork("execute");
  }

  @Override
  protected Operation<Server<R>, ?> next(SeededRandom own, long client, Server<R> at) {
    long shard = Deployment.pick(world.operator.live, own);
    if (!world.isBuiltIn || at.node(shard).isEmpty() || !executes.oneIn(EXECUTE_ONE_IN)) {
      return draw(own, shard, at);
    }
    byte[] command = ExecutedCommands.encode(world.calls.size(), (int) executes.between(1, 9));
    ClientCall call = new ClientCall(world, shard, command);
    call.usesExecute = true;
    world.calls.add(call);
    return new ShardCall<>(world, call, own);
  }

  @Override
  protected Server<R> pick(SeededRandom own) {
    return onlyHost == 0 ? super.pick(own) : world.member(onlyHost);
  }

  /** Calls this shard once, beside the clients. */
  void call(long shard, Runnable next) {
    Server<R> at = pick(chance);
    call(draw(chance, shard, at), at, succeeded -> next.run());
  }

  /**
   * Calls every live shard that runs at this host in one instant, so that one iteration serves them
   * all.
   */
  void callAll(Server<R> at) {
    for (long shard : List.copyOf(world.operator.live)) {
      if (at.node(shard).isPresent()) {
        call(draw(chance, shard, at), at, succeeded -> {});
      }
    }
  }

  /** Sends an earlier call again with its key, mostly a recent one. It may still be in flight. */
  void repeat(SeededRandom own) {
    int count = world.calls.size();
    if (count > 0) {
      ClientCall earlier = world.calls.get(count - (int) own.logUniform(1, count));
      if (!earlier.usesExecute) {
        repeat(earlier, own);
      }
    }
  }

  void repeat(ClientCall earlier, SeededRandom own) {
    call(new ShardCall<>(world, earlier, own), pick(own), succeeded -> {});
  }

  private ShardCall<R> draw(SeededRandom own, long shard, Server<R> at) {
    ClientCall call = new ClientCall(world, shard, at.release.draw(own, shard));
    world.calls.add(call);
    return new ShardCall<>(world, call, own);
  }
}
