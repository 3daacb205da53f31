// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A host of a whole service: shards with typed state machines behind a remote server. Host 1 also
 * runs the remote client, which sends each command to a random shard.
 */
@NullMarked
final class ShardsProposer implements Proposer {
  private static final long SCAN_MILLIS = 500;

  private final Shards<byte[], Long, StateMachine<Applied<Long>>> shards;
  private final @Nullable RemoteClient<byte[], Long, Long, Long> client;
  private final Set<Long> hosts;
  private final int count;
  private final boolean isSqlite;

  /** Shards 1 to this one exist. */
  private int created;

  ShardsProposer(RaftHost host, Members members, MemberSetup setup) throws IOException {
    String address = RemoteProposer.clientAddress(members, host.self().id());
    hosts = members.addresses().keySet();
    count = setup.groups();
    isSqlite = setup.mode() == Mode.SQLITE;
    shards =
        Shards.on(host, Codec.BYTES, id -> Upserts.machine(setup.mode()))
            .clientAddress(address)
            .start();
    RemoteServer.of(RemoteProposer.PROTOCOL, host, shards, (machine, millis) -> sleep(millis))
        .bind(address)
        .start();
    client = host.self().id() == 1 ? RemoteProposer.client(members) : null;
  }

  /** A query that holds its thread like a long scan, but leaves the CPU to the load. */
  private static long sleep(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return millis;
  }

  @Override
  public boolean isLeader() {
    return client != null && shards.hosts().handle((all, failure) -> failure == null).join();
  }

  @Override
  public @Nullable Function<byte[], CompletableFuture<?>> request(Mode mode) {
    if (!isLeader()) {
      return null;
    }
    createUpTo(count);
    return this::propose;
  }

  private void createUpTo(int last) {
    while (created < last) {
      shards.create(++created, hosts).join();
      if (isSqlite) {
        Upserts.fillCommands().forEach(fill -> client().propose(created, fill).join());
      }
      client().propose(created, Upserts.command(new byte[0])).join();
    }
  }

  @Override
  public CompletableFuture<?> propose(byte[] payload) {
    return client()
        .propose(1L + ThreadLocalRandom.current().nextInt(count), Upserts.command(payload));
  }

  @Override
  public Runnable scan() {
    createUpTo(count + 1);
    return () -> client().query(count + 1L, SCAN_MILLIS).join();
  }

  private RemoteClient<byte[], Long, Long, Long> client() {
    return Objects.requireNonNull(client, "only host 1 takes the load");
  }
}
