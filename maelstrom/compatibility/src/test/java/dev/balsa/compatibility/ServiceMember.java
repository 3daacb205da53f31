// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.ServiceProgram;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One process of {@link ServiceProgram} or a program like it, which may be started with a different
 * build each time.
 *
 * <p><b>Threads.</b> Requests may come from any thread; the test's thread starts and stops it.
 */
final class ServiceMember {
  interface Jvm {
    String[] command() throws IOException;
  }

  private final int id;
  private final Path directory;
  private final List<String> addresses;
  private volatile Process process;
  private volatile boolean isUp;
  private volatile Build build;

  private ServiceMember(int id, Path directory, List<String> addresses) {
    this.id = id;
    this.directory = directory;
    this.addresses = addresses;
  }

  /** The members of a new cluster, none of which runs yet. */
  static List<ServiceMember> cluster(Path home, int size) throws IOException {
    return cluster(home, freeAddresses(size));
  }

  /** The same with these peer addresses. */
  static List<ServiceMember> cluster(Path home, List<String> peers) throws IOException {
    Files.createDirectories(home);
    int size = peers.size();
    List<String> addresses =
        IntStream.rangeClosed(1, size).mapToObj(id -> id + "=" + peers.get(id - 1)).toList();
    return IntStream.rangeClosed(1, size)
        .mapToObj(id -> new ServiceMember(id, home.resolve("member-" + id), addresses))
        .toList();
  }

  static List<String> freeAddresses(int count) throws IOException {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      addresses.add(FreePorts.address());
    }
    return addresses;
  }

  /** Asks the group's leader to transfer its leadership, until the target leads. */
  static void moveLeader(long group, List<ServiceMember> members, ServiceMember target) {
    String leads = "leads " + group;
    await(
        target + " as the leader of group " + group,
        () -> {
          for (ServiceMember member : members) {
            if (member.isUp() && !member.equals(target) && member.call(leads).equals("true")) {
              member.attempt("transfer " + group + " " + target.id());
            }
          }
          return target.call(leads).equals("true");
        });
  }

  int id() {
    return id;
  }

  Path directory() {
    return directory;
  }

  Build build() {
    return build;
  }

  /** Whether it has started, and was not stopped or killed since. */
  boolean isUp() {
    return isUp;
  }

  /** Returns when the host has started its stored groups. */
  void start(Build with) throws IOException {
    start(with, ServiceProgram.class, () -> with.program(ServiceProgram.class), arguments());
  }

  /** The arguments with which every host's command line ends. */
  List<String> arguments() {
    List<String> arguments = new ArrayList<>(List.of("serve", directory.toString(), "" + id));
    arguments.addAll(addresses);
    return arguments;
  }

  /**
   * Starts another program. Unless it runs in this JVM, {@code jvm} makes the command before its
   * arguments.
   */
  void start(Build with, Class<?> program, Jvm jvm, List<String> arguments) throws IOException {
    build = with;
    if (with == Build.THIS_JVM) {
      process = new ProgramThread(program, arguments.toArray(String[]::new));
    } else {
      List<String> command = Stream.concat(Stream.of(jvm.command()), arguments.stream()).toList();
      process =
          new ProcessBuilder(command).redirectError(Redirect.appendTo(log().toFile())).start();
    }
    assertThat(exchange(process, "groups")).as(this::describe).isNotNull();
    isUp = true;
  }

  /** Closes the host in an orderly way. */
  void stop() throws IOException, InterruptedException {
    isUp = false;
    synchronized (this) {
      process.outputWriter(UTF_8).close();
    }
    assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).as(this::describe).isTrue();
    assertThat(process.exitValue()).as(this::describe).isZero();
  }

  void kill() {
    isUp = false;
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** The answer; null if there is none, so that the request must be repeated. */
  String attempt(String request) {
    Process asked = process;
    if (!isUp) {
      return null;
    }
    String answer = exchange(asked, request);
    if (answer == null && isUp && asked.equals(process)) {
      throw new AssertionError("exited at '" + request + "': " + describe());
    }
    if (answer != null && answer.startsWith(ServiceProgram.RETRY)) {
      System.out.println(this + ", " + request + ": " + answer);
      return null;
    }
    return answer;
  }

  /** Repeats the request until it has an answer. */
  String call(String request) {
    try {
      return awaitNonNull("an answer to '" + request + "'", () -> attempt(request));
    } catch (AssertionError e) {
      throw new AssertionError(describe(), e);
    }
  }

  /** Null if the process has ended. */
  private synchronized String exchange(Process with, String request) {
    try {
      with.outputWriter(UTF_8).append(request).append('\n').flush();
      return with.inputReader(UTF_8).readLine();
    } catch (IOException e) {
      return null;
    }
  }

  /** Where it logs while it runs as a process. */
  Path processLog() {
    return Path.of(directory + ".out");
  }

  private Path log() {
    return build == Build.THIS_JVM ? ProgramThread.log() : processLog();
  }

  private String describe() {
    return this + ", whose log ends with:\n" + Processes.tail(log(), 40);
  }

  @Override
  public String toString() {
    return "member " + id + " on " + build;
  }
}
