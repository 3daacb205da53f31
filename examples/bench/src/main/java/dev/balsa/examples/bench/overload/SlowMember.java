// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.overload;

import dev.balsa.examples.bench.measure.LoopbackCertificate;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.bench.overload.SlowService.Command;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member with the preset and a client port, in this process or in one of its own. */
@NullMarked
final class SlowMember implements AutoCloseable {
  static final int COUNT = 3;

  private final SlowService service = new SlowService();
  private final TypedGroup<Command, Long, ?> group;
  private final RemoteServer server;

  /** {@code addresses} are those of all members for peers, and then those for clients. */
  SlowMember(
      int id,
      Path directory,
      boolean usesSqlite,
      List<String> addresses,
      @Nullable Path certificates)
      throws IOException {
    Members all = Members.none();
    for (int i = 0; i < COUNT; i++) {
      all = all.and(i + 1, addresses.get(i), "").withClientAddress(i + 1, addresses.get(COUNT + i));
    }
    TypedMachine<Command, Long> machine = service.newMachine(usesSqlite);
    var transport = NettyTransport.builder().bind(addresses.get(id - 1));
    if (certificates != null) {
      transport.tls(LoopbackCertificate.ofPeerPort(certificates));
    }
    RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .preset()
            .self(id)
            .storage(Wal.in(directory.resolve("wal")))
            .machineDirectory(directory.resolve("machine"))
            .transport(transport.build())
            .stateMachine(machine)
            .bootstrap(all)
            .start();
    var port =
        RemoteServer.of(SlowService.PROTOCOL, node, machine, (state, nanos) -> service.spend(nanos))
            .bind(addresses.get(COUNT + id - 1));
    if (certificates != null) {
      Certificates tls = LoopbackCertificate.ofRemotePort(certificates);
      port.tls(tls.keyManager(), tls.trustManager());
    }
    server = port.start();
    if (id == 1 && certificates != null) {
      var _ = node.found(Duration.ofMinutes(5)); // each run has new directories
    }
    group = TypedGroup.of(node, machine);
  }

  /**
   * The arguments are the id, its directory, the certificate's directory, whether it uses SQLite,
   * and the addresses. It answers any question with the term in which it leads, or 0.
   */
  public static void main(String[] arguments) {
    Questions.serve(
        () -> {
          SlowMember member =
              new SlowMember(
                  Integer.parseInt(arguments[0]),
                  Path.of(arguments[1]),
                  Boolean.parseBoolean(arguments[3]),
                  List.of(arguments).subList(4, arguments.length),
                  Path.of(arguments[2]));
          return (name, numbers) -> member.group.readyTerm();
        });
  }

  CompletableFuture<?> command(Command command) {
    return group.execute(command);
  }

  CompletableFuture<?> query(long nanos) {
    return group.read(state -> service.spend(nanos));
  }

  @Override
  public void close() {
    server.close();
    group.node().close();
  }
}
