// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.overload;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.LoopbackCertificate;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.overload.SlowService.Command;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Three {@link SlowMember}s and their clients. It is for one thread at a time. */
@NullMarked
final class SlowCluster implements AutoCloseable {
  private final List<String> addresses =
      Stream.generate(() -> "127.0.0.1:" + Ports.reserve()).limit(2L * SlowMember.COUNT).toList();
  private final List<String> ports = addresses.subList(SlowMember.COUNT, addresses.size());
  private final List<SlowMember> members = new ArrayList<>();
  private final List<MemberJvm> processes = new ArrayList<>();
  private final Deque<Runnable> closers = new ArrayDeque<>();
  private @Nullable Certificates tls;

  /** Starts the members in this process, without TLS. */
  void start(boolean usesSqlite, Path directory) throws IOException {
    for (int id = 1; id <= SlowMember.COUNT; id++) {
      Path own = MemberJvm.directory(directory, id);
      SlowMember member = new SlowMember(id, own, usesSqlite, addresses, null);
      members.add(member);
      closers.push(member::close);
    }
  }

  /** Starts a process for each member, with TLS for peers and clients. */
  void startProcesses(boolean usesSqlite, Path directory) throws IOException, InterruptedException {
    LoopbackCertificate.createForBothPorts(directory);
    tls = LoopbackCertificate.ofRemotePort(directory);
    List<String> arguments = new ArrayList<>(addresses);
    arguments.addAll(0, List.of(directory.toString(), String.valueOf(usesSqlite)));
    for (int id = 1; id <= SlowMember.COUNT; id++) {
      MemberJvm process = new MemberJvm(SlowMember.class, id, directory, List.of(), arguments);
      processes.add(process);
      closers.push(process::close);
    }
    for (MemberJvm process : processes) {
      process.ask("term"); // any answer shows that it listens
    }
  }

  /** Sends SIGKILL to the leader's process, which stays down. */
  void killLeader() throws IOException {
    for (MemberJvm process : processes) {
      if (process.ask("term") != 0) {
        process.process().destroyForcibly();
        return;
      }
    }
    throw new BenchException("no member leads, so none can be killed; use a less busy machine");
  }

  /** A {@link RemoteClient} with the default options. */
  Caller newRemoteCaller() {
    RemoteClient.Builder builder = RemoteClient.builder(ports.toArray(String[]::new));
    var client =
        (tls == null ? builder : builder.tls(tls.keyManager(), tls.trustManager()))
            .build(SlowService.PROTOCOL);
    closers.push(client::close);
    return new Caller() {
      @Override
      public CompletableFuture<Outcome> command(Command command) {
        return Outcome.of(client.execute(command));
      }

      @Override
      public CompletableFuture<Outcome> query(long nanos) {
        return Outcome.of(client.query(nanos));
      }
    };
  }

  Caller newUnaryCaller() {
    UnaryCaller caller = new UnaryCaller(ports, tls);
    closers.push(caller::close);
    return caller;
  }

  /** Calls the members of this process in turn, as their own program. */
  Caller newMembersCaller() {
    return new Caller() {
      private int next;

      @Override
      public CompletableFuture<Outcome> command(Command command) {
        return Outcome.of(nextMember().command(command));
      }

      @Override
      public CompletableFuture<Outcome> query(long nanos) {
        return Outcome.of(nextMember().query(nanos));
      }

      private SlowMember nextMember() {
        next = (next + 1) % members.size();
        return members.get(next);
      }
    };
  }

  /** Closes the clients, and then the members. */
  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
