// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.LoopbackCertificate;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.wal.Wal;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * A member with the preset and TLS. Its arguments are the id, its directory, the certificate's
 * directory, the peer address to bind, each member's peer and client address, and the tick.
 */
@NullMarked
final class DayMember implements Questions.Handler {
  private final AtomicLong leaderSinceMillis = new AtomicLong();
  private final RaftNode<Applied<Long>> node;
  private final RemoteServer server;

  private DayMember(String[] arguments) throws IOException {
    int id = Integer.parseInt(arguments[0]);
    Certificates peers = LoopbackCertificate.ofPeerPort(Path.of(arguments[2]));
    Certificates tls = LoopbackCertificate.ofRemotePort(Path.of(arguments[2]));
    Members members = Members.none();
    for (int member : DayCluster.IDS) {
      members =
          members
              .and(member, arguments[2 + 2 * member], "")
              .withClientAddress(member, arguments[3 + 2 * member]);
    }
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onLeaderReady(long group, long term) {
            leaderSinceMillis.set(System.currentTimeMillis());
          }
        };
    Counters counters = new Counters();
    node =
        RaftNode.<Applied<Long>>builder()
            .preset()
            .options(options -> options.tick(Duration.parse(arguments[arguments.length - 1])))
            .self(id)
            .storage(Wal.in(Path.of(arguments[1])))
            .transport(NettyTransport.builder().bind(arguments[3]).tls(peers).build())
            .stateMachine(counters)
            .listener(listener)
            .bootstrap(members)
            .start();
    server =
        RemoteServer.of(Counters.PROTOCOL, node, counters, Counters::answer)
            .bind(arguments[3 + 2 * id])
            .tls(tls.keyManager(), tls.trustManager())
            .start();
  }

  public static void main(String[] arguments) {
    Questions.serve(() -> new DayMember(arguments));
  }

  @Override
  public long answer(String name, long[] numbers) throws Exception {
    return switch (name) {
      case "found" -> node.found(Duration.ofMinutes(5)).get() ? 1 : 0;
      case "leader-since" -> node.readyTerm() == 0 ? 0 : leaderSinceMillis.get();
      case "is-current" -> node.read(() -> 1L).exceptionally(refusal -> 0L).get();
      case "snapshot" -> node.takeSnapshot().get();
      case "check" -> check();
      case "close" -> close();
      default -> throw new IllegalArgumentException("unknown question: " + name);
    };
  }

  private long check() throws InterruptedException, ExecutionException {
    StateCheck check = node.checkState().get();
    if (check.verdict() != StateCheck.Verdict.EQUAL) {
      throw new BenchException("the replicas were not found equal: " + check);
    }
    return check.index();
  }

  private long close() {
    server.close();
    node.close();
    return 0;
  }
}
