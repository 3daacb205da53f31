// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs.demo;

import dev.balsa.examples.jobs.JobsApplication;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.Assert;
import org.springframework.util.FileSystemUtils;

/**
 * The demo's processes, in a temporary directory. Hosts 1 to 3 are the founders, and 4 joins.
 *
 * <p><b>Threads.</b> For the main thread; a shutdown hook calls {@link #close}.
 */
@NullMarked
final class Hosts {
  private final List<Integer> ports = freePorts(12);
  private final Path directory = Files.createTempDirectory("jobs-demo-").toAbsolutePath();
  private final Map<String, Process> processes = new TreeMap<>();
  private boolean isClosed;

  Hosts() throws IOException {}

  /** From below the ephemeral range, where no outgoing connection takes a killed host's port. */
  private static List<Integer> freePorts(int count) {
    return ThreadLocalRandom.current()
        .ints(1000, 20_000, 32_000)
        .distinct()
        .filter(Hosts::isFree)
        .limit(count)
        .boxed()
        .toList();
  }

  private static boolean isFree(int port) {
    try {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  String peer(int id) {
    return "127.0.0.1:" + ports.get(id - 1);
  }

  String remote(int id) {
    return "127.0.0.1:" + ports.get(id + 3);
  }

  private int httpPort(int id) {
    return ports.get(id + 7);
  }

  void start(int id) throws IOException {
    String founders = "1=" + peer(1) + ",2=" + peer(2) + ",3=" + peer(3);
    launch(
        id,
        "--balsa.members=" + (id <= 3 ? founders : ""),
        "--balsa.join=" + (id <= 3 ? "" : peer(2) + "," + peer(3)));
  }

  /** Starts host 1 or 2 of a new cluster that has only these two. */
  void startFrom(String backup, int id) throws IOException {
    launch(
        id,
        "--balsa.members=1=" + peer(1) + ",2=" + peer(2),
        "--balsa.cluster-token=restore-1",
        "--balsa.restore-from=" + backup);
  }

  private void launch(int id, String... properties) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                JobsApplication.class.getName(),
                "--balsa.id=" + id,
                "--balsa.data-dir=" + dataDirectory(id),
                "--balsa.peer.bind=" + peer(id),
                "--balsa.remote.bind=" + remote(id),
                "--balsa.wal.segment-bytes=1MB",
                "--server.port=" + httpPort(id)));
    arguments.addAll(List.of(properties));
    java("host-" + id, arguments);
  }

  private Path dataDirectory(int id) {
    return directory.resolve("host-" + id);
  }

  /** Kills all hosts, and deletes their data. */
  void destroyAll() throws IOException {
    for (int id = 1; id <= 4; id++) {
      kill(id);
      Assert.state(FileSystemUtils.deleteRecursively(dataDirectory(id)), "a host had no data");
    }
  }

  /** The payloads of the completed jobs in a host's database of this shard. */
  List<String> completedJobs(int id, long shard) throws IOException, SQLException {
    Path file;
    try (Stream<Path> files = Files.walk(dataDirectory(id).resolve("machines/group-" + shard))) {
      file = files.filter(each -> each.endsWith("state.sqlite")).findAny().orElseThrow();
    }
    List<String> payloads = new ArrayList<>();
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + file.toUri());
        Statement query = database.createStatement();
        ResultSet rows = query.executeQuery("SELECT payload FROM jobs WHERE state = 'DONE'")) {
      while (rows.next()) {
        payloads.add(rows.getString(1));
      }
    }
    return payloads;
  }

  /** Asks the readiness probe. */
  boolean isReady(int id) throws IOException {
    if (!process("host-" + id).isAlive()) {
      throw new IOException("host " + id + " has exited");
    }
    var probe =
        URI.create("http://127.0.0.1:" + httpPort(id) + "/actuator/health/readiness")
            .toURL()
            .openConnection(Proxy.NO_PROXY);
    probe.setReadTimeout(10_000);
    try {
      probe.getInputStream().close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  void kill(int id) {
    process("host-" + id).destroyForcibly().onExit().join();
  }

  /**
   * Runs balsa-admin and returns its output. An election can fail a command, and all of the demo's
   * are safe to repeat.
   */
  String admin(String command) throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(List.of("dev.balsa.admin.AdminTool", "--yes", "--endpoints", remote(3)));
    arguments.addAll(List.of(command.split(" ", -1)));
    for (int attempt = 0; attempt < 5; attempt++) {
      Process tool = java("admin", arguments);
      if (!tool.waitFor(Demo.PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
        break;
      }
      if (tool.exitValue() == 0) {
        return Files.readString(log("admin"));
      }
    }
    throw new IOException("balsa-admin " + command + " failed");
  }

  private synchronized Process java(String name, List<String> arguments) throws IOException {
    if (isClosed) {
      throw new IOException("interrupted");
    }
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xms128m",
            "-Xmx256m",
            "-XX:+NeverActAsServerClassMachine",
            "-XX:TieredStopAtLevel=1",
            "-XX:CompileThresholdScaling=5"));
    // SIGKILL skips a JVM's own cleanup, so it must write nothing outside the directory.
    command.addAll(List.of("-XX:-UsePerfData", "-Djava.io.tmpdir=" + directory));
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED", "-cp", System.getProperty("java.class.path")));
    command.addAll(arguments);
    // In that directory, Spring finds none of the caller's configuration files.
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log(name).toFile())
            .start();
    processes.put(name, process);
    return process;
  }

  private synchronized Process process(String name) {
    return Objects.requireNonNull(processes.get(name));
  }

  private Path log(String name) {
    return directory.resolve(name + ".log");
  }

  /** Prints the failure and the end of each log, unless the demo was interrupted. */
  synchronized void report(Throwable failure) throws IOException {
    if (isClosed) {
      return;
    }
    for (String name : processes.keySet()) {
      List<String> lines = Files.readAllLines(log(name));
      lines.stream()
          .skip(Math.max(0, lines.size() - 20))
          .forEach(line -> System.err.println(name + ": " + line));
    }
    System.err.println("FAILED: " + failure);
  }

  synchronized void close() {
    isClosed = true;
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
    try {
      FileSystemUtils.deleteRecursively(directory);
    } catch (IOException e) {
      System.err.println("jobs: cannot delete " + directory + ": " + e);
    }
  }
}
