// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.cluster;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Three members of a project from the SQLite archetype, with its production settings and TLS. They
 * start as its systemd unit starts them.
 */
@NullMarked
public final class GeneratedCluster implements AutoCloseable {
  /** The part of the generated service's API that the benchmark calls. */
  public sealed interface Command {}

  public record Restock(String item, long quantity) implements Command {}

  public sealed interface Result {}

  public record Stock(String item, long onHand, long reserved) implements Result {}

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int POLL_MILLIS = 20;

  private final Path project;
  private final Path directory;
  private final Map<Integer, Process> members = new TreeMap<>();

  /** Each member has three consecutive ports: peer, remote and management. */
  private final int firstPort = Ports.reserve(9);

  /** Creates the certificates below {@code parent}, and starts no member. */
  public GeneratedCluster(Path project, Path parent) throws IOException, InterruptedException {
    this.project = project.toAbsolutePath();
    directory = parent.toAbsolutePath().resolve("trial");
    Path log = parent.resolve("certificates.log");
    var script = new ProcessBuilder("bash", file("trial-certificates.sh"), directory.toString());
    if (script.redirectErrorStream(true).redirectOutput(log.toFile()).start().waitFor() != 0) {
      throw new BenchException("cannot create certificates: " + Processes.tail(log, 5));
    }
  }

  /** Starts a founder, or starts it again. Does not wait. */
  public void start(int id) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", file("run-service")));
    command.addAll(List.of("--config=" + file("production.properties"), "--join="));
    command.add("--members=1=%s,2=%s,3=%s".formatted(address(1, 0), address(2, 0), address(3, 0)));
    command.addAll(List.of("--id=" + id, "--data-dir=data/" + id, "--backup.dir="));
    command.add("--peer.bind=" + address(id, 0));
    command.add("--remote.bind=" + address(id, 1));
    command.add("--management.bind=" + address(id, 2));
    var builder = new ProcessBuilder(command).directory(directory.toFile());
    // The project's own settings could otherwise be overridden by those of a real member.
    builder.environment().keySet().removeIf(name -> name.startsWith("BALSA_"));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.redirectErrorStream(true).redirectOutput(Redirect.appendTo(log(id).toFile()));
    members.put(id, builder.start());
  }

  /** Leaves the order to found the cluster for member 1's start. */
  public void orderFounding() throws IOException {
    Files.createFile(Files.createDirectories(directory.resolve("data/1")).resolve("init"));
  }

  /** Stops a member in order, and waits until it has ended. */
  public void stop(int id) {
    Process member = members.remove(id);
    if (member != null) {
      member.destroy();
      member.onExit().join();
    }
  }

  /** Waits until the member's {@code /readyz} passes. */
  public void awaitReady(int id) throws InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!isReady(id)) {
      if (System.nanoTime() - deadline > 0
          || !members.values().stream().allMatch(Process::isAlive)) {
        throw new BenchException("member " + id + " is not ready: " + Processes.tail(log(id), 5));
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private boolean isReady(int id) {
    try {
      var url = URI.create("http://" + address(id, 2) + "/readyz").toURL();
      var probe = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      probe.setReadTimeout((int) TIMEOUT.toMillis());
      return probe.getResponseCode() == HttpURLConnection.HTTP_OK;
    } catch (IOException e) {
      return false;
    }
  }

  /** A new client that first calls this member. */
  public RemoteClient<Command, Result, Command, Result> connect(int id) throws IOException {
    Path authority = directory.resolve("members-ca.crt");
    return RemoteClient.builder(address(id, 1))
        .tls(directory.resolve("app.crt"), directory.resolve("app.key"), authority)
        .timeout(TIMEOUT)
        .build(Protocol.of(Command.class, Result.class, Command.class, Result.class));
  }

  /** The process ids of these members, which must be running. */
  public long[] pids(int... ids) {
    return IntStream.of(ids).mapToObj(members::get).mapToLong(Process::pid).toArray();
  }

  private String address(int id, int port) {
    return "127.0.0.1:" + (firstPort + 3 * (id - 1) + port);
  }

  private String file(String name) {
    return project.resolve("deploy").resolve(name).toString();
  }

  private Path log(int id) {
    return directory.resolve(id + ".log");
  }

  @Override
  public void close() {
    members.values().forEach(Process::destroyForcibly);
    members.values().forEach(member -> member.onExit().join());
  }
}
