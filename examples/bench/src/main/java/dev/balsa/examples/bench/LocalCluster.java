// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.kv.trial.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Three members of a program that has etcd's flags, on this machine. */
final class LocalCluster implements AutoCloseable {
  private static final int MEMBERS = 3;
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private final String name;
  private final List<LocalMember> members = new ArrayList<>();

  /**
   * A cluster that does not run yet.
   *
   * @param program a member's
   * @param flags beyond those that name members, ports and directories
   * @param directory where their data and logs go
   */
  LocalCluster(Path program, List<String> flags, Path directory) throws IOException {
    this.name = program.getFileName().toString();
    Files.createDirectories(directory);
    List<Integer> peers = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      peers.add(Ports.reserve());
    }
    List<String> all = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      all.add("m" + i + "=" + url(peers.get(i)));
    }
    for (int i = 0; i < MEMBERS; i++) {
      int clients = Ports.reserve();
      List<String> command = new ArrayList<>(List.of(program.toString()));
      command.addAll(
          List.of(
              "--name=m" + i,
              "--data-dir=" + directory.resolve("m" + i),
              "--listen-client-urls=" + url(clients),
              "--advertise-client-urls=" + url(clients),
              "--listen-peer-urls=" + url(peers.get(i)),
              "--initial-advertise-peer-urls=" + url(peers.get(i)),
              "--initial-cluster=" + String.join(",", all)));
      command.addAll(flags);
      Path log = directory.resolve("m" + i + ".log");
      members.add(new LocalMember(command, log, "127.0.0.1:" + clients));
    }
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  /** The program's. */
  String name() {
    return name;
  }

  List<LocalMember> members() {
    return members;
  }

  Target target() {
    return new Target(members.stream().map(LocalMember::endpoint).toList(), null);
  }

  /**
   * Starts members that do not run.
   *
   * @return how long it took until each of them answered a linearizable read
   */
  Duration start(Collection<LocalMember> stopped) throws IOException {
    long begin = System.nanoTime();
    for (LocalMember member : stopped) {
      member.start();
    }
    List<CompletableFuture<Long>> reads =
        stopped.stream().map(member -> member.firstRead(PAUSE)).toList();
    long last = begin;
    for (CompletableFuture<Long> read : reads) {
      last = Math.max(last, await(read));
    }
    return Duration.ofNanos(last - begin);
  }

  /** Waits for an answer, but not for ever. */
  static long await(CompletableFuture<Long> answer) {
    try {
      return answer.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof BenchException known) {
        throw known;
      }
      throw new BenchException(
          "a member has answered nothing for " + PATIENCE.toMinutes() + " minutes");
    }
  }

  /** The member that leads; waits until there is one. */
  LocalMember leader() throws InterruptedException {
    for (long tries = PATIENCE.toMillis() / PAUSE.toMillis(); tries > 0; tries--) {
      for (LocalMember member : members) {
        if (member.isLeader()) {
          return member;
        }
      }
      Thread.sleep(PAUSE.toMillis());
    }
    throw new BenchException(name + " has no leader for " + PATIENCE.toMinutes() + " minutes");
  }

  @Override
  public void close() {
    members.forEach(LocalMember::close);
  }
}
