// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Three members in this process, with the preset. A command names a key and sets it to the
 * command's index. A query returns a key's value.
 */
@NullMarked
final class WatchedCluster implements AutoCloseable {
  private static final Protocol<Long, Long, Long, Long> PROTOCOL =
      new Protocol<>(Codec.LONG, Codec.LONG, Codec.LONG, Codec.LONG);

  private final List<RaftNode<?>> nodes = new ArrayList<>();
  private final List<RemoteServer> servers = new ArrayList<>();

  void start(String machine, Path directory) throws IOException {
    Members members = Members.of(MemberJvm.reserveAddresses(3).toArray(String[]::new));
    for (long id = 1; id <= 3; id++) {
      Path own = directory.resolve("member-" + id);
      if (machine.equals("heap")) {
        start(id, members, own, new InHeap(), InHeap::valueOf);
      } else {
        start(id, members, own, new InSqlite(), InSqlite::valueOf);
      }
    }
  }

  private <M extends StateMachine<Applied<Long>>> void start(
      long id, Members members, Path directory, M machine, QueryHandler<M, Long, Long> queries)
      throws IOException {
    String address = Objects.requireNonNull(members.addresses().get(id));
    RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .preset()
            .self(id)
            .storage(Wal.in(directory.resolve("wal")))
            .machineDirectory(directory.resolve("machine"))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(machine)
            .bootstrap(members.withPriority(1, 1))
            .start();
    nodes.add(node);
    servers.add(RemoteServer.of(PROTOCOL, node, machine, queries).start());
  }

  /** A client of the preferred leader. */
  RemoteClient<Long, Long, Long, Long> newClient() {
    return RemoteClient.builder(servers.get(0).address()).build(PROTOCOL);
  }

  @Override
  public void close() {
    servers.forEach(RemoteServer::close);
    nodes.forEach(RaftNode::close);
  }

  record Values(Map<Long, Long> byKey) {}

  private static final class InHeap extends TypedStateMachine<Long, Long, Values> {
    private Map<Long, Long> values = new HashMap<>();

    InHeap() {
      super(Codec.LONG, Codec.LONG, Codec.of(Values.class));
    }

    @Override
    protected Long apply(Long key, long index) {
      values.put(key, index);
      return index;
    }

    long valueOf(long key) {
      return values.getOrDefault(key, 0L);
    }

    @Override
    protected Values state() {
      return new Values(Map.copyOf(values));
    }

    @Override
    protected void restoreState(Values state) {
      values = new HashMap<>(state.byKey());
    }
  }

  private static final class InSqlite extends JdbcMachine<Long, Long> {
    InSqlite() {
      super(
          SqlDatabase.sqlite(),
          Codec.LONG,
          Codec.LONG,
          "CREATE TABLE items (id INTEGER PRIMARY KEY, version INTEGER)");
    }

    @Override
    protected Long apply(Long key, long index) {
      update(
          "INSERT INTO items VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET version = excluded.version",
          key,
          index);
      return index;
    }

    long valueOf(long key) {
      List<Long> found =
          query("SELECT version FROM items WHERE id = ?", row -> row.getLong(1), key);
      return found.isEmpty() ? 0 : found.get(0);
    }
  }
}
