// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger.demo;

import dev.balsa.examples.ledger.LedgerMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The processes of three founders and a fourth member, in a temporary directory.
 *
 * <p><b>Threads.</b> Safe for any thread; a shutdown hook calls {@link #close}.
 */
@NullMarked
final class Processes implements AutoCloseable {
  static final List<Integer> IDS = List.of(1, 2, 3);
  static final int JOINER = 4;

  /** The members that serve HTTP. */
  final List<Integer> up = new CopyOnWriteArrayList<>();

  private final List<Integer> ports = freePorts(2 * JOINER);
  private final List<String> options;
  private final Map<Integer, Process> processes = new HashMap<>();
  final Path directory;
  private boolean closed;

  Processes(String... options) throws IOException {
    this.options = List.of(options);
    this.directory = Files.createTempDirectory("ledger-demo-");
  }

  /** From below the ephemeral range, where no outgoing connection takes a killed member's port. */
  private static List<Integer> freePorts(int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int attempt = 1; ports.size() < count; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(20_000, 32_000);
      try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        if (!ports.contains(port)) {
          ports.add(socket.getLocalPort());
        }
      } catch (IOException e) {
        if (attempt >= 100) {
          throw new IOException("found no free loopback port from 20000 to 31999", e);
        }
      }
    }
    return ports;
  }

  int httpPort(int id) {
    return ports.get(JOINER + id - 1);
  }

  String peerAddress(int id) {
    return "127.0.0.1:" + ports.get(id - 1);
  }

  Path data(int id) {
    return directory.resolve("member-" + id);
  }

  private Path log(int id) {
    return directory.resolve("member-" + id + ".log");
  }

  synchronized void start(int id) throws IOException {
    if (closed) {
      throw new IOException("interrupted");
    }
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-Xmx256m", "-XX:+NeverActAsServerClassMachine", "-XX:TieredStopAtLevel=1"));
    // SIGKILL skips a JVM's own cleanup, so it must write nothing outside the directory.
    command.addAll(List.of("-XX:-UsePerfData", "-Djava.io.tmpdir=" + directory));
    command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-cp"));
    command.addAll(List.of(System.getProperty("java.class.path"), LedgerMember.class.getName()));
    command.addAll(List.of("--id=" + id, "--data=" + data(id), "--http=" + httpPort(id)));
    command.addAll(options);
    if (id == JOINER) {
      command.add("--join-as=" + peerAddress(id));
    }
    IDS.forEach(peer -> command.add(peer + "=" + peerAddress(peer)));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    processes.put(id, builder.redirectOutput(log(id).toFile()).start());
  }

  /** Whether the member has opened its HTTP port; from then on it is among {@link #up}. */
  synchronized boolean isServing(int id) throws IOException {
    Process process = processes.get(id);
    if (process == null || !process.isAlive()) {
      throw new IOException("member " + id + " has exited");
    }
    if (!up.contains(id) && Files.readString(log(id)).contains("serves HTTP")) {
      up.add(id);
    }
    return up.contains(id);
  }

  synchronized void kill(int id) {
    up.remove(Integer.valueOf(id));
    Process process = processes.remove(id);
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** The last lines of each member's output since its latest start. */
  synchronized String logs() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int id : processes.keySet()) {
      List<String> lines = Files.readAllLines(log(id));
      lines
          .subList(Math.max(0, lines.size() - 20), lines.size())
          .forEach(line -> text.append("member " + id + ": " + line + "\n"));
    }
    return text.toString();
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Kills the members and deletes the directory. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    List.copyOf(processes.keySet()).forEach(this::kill);
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      System.err.println("ledger: cannot delete " + directory + ": " + e);
    }
  }
}
