// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/locks} on the packaged jars, with real processes, disks and sockets. */
@Tag("e2e")
@Tag("extended")
@EnabledOnOs({OS.LINUX, OS.MAC})
class ScriptTest {
  private static final String SLEEP_IN_A_CHILD = "sleep 600 & echo $! >child; wait";

  private record Run(Process process, Path log) {
    int exitCode() throws Exception {
      assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).as(output()).isTrue();
      return process.exitValue();
    }

    String output() throws IOException {
      return Files.readString(log);
    }

    /** The first group of the first match in the output. */
    long number(String regex) throws IOException {
      Matcher matcher = Pattern.compile(regex).matcher(output());
      assertThat(matcher.find()).as("%s in %s", regex, output()).isTrue();
      return Long.parseLong(matcher.group(1));
    }
  }

  private final List<Run> runs = new ArrayList<>();
  private final List<ProcessHandle> children = new ArrayList<>();
  private final List<DatagramSocket> reservations = new ArrayList<>();
  @TempDir Path directory;
  private String[] endpoints;

  /** Otherwise the script would start a second Maven. */
  @BeforeAll
  static void useThisBuild() throws Exception {
    String take = ". ../kv/bin/lib.sh; balsa_is_in_use target/run || balsa_take examples/locks";
    assertThat(new ProcessBuilder("bash", "-c", take).start().waitFor()).isZero();
  }

  @AfterEach
  void stopAll() throws Exception {
    for (Run run : runs) {
      List<ProcessHandle> descendants = run.process().descendants().toList();
      run.process().destroyForcibly().waitFor();
      descendants.forEach(ProcessHandle::destroyForcibly);
      System.out.print(run.output());
    }
    children.forEach(ProcessHandle::destroyForcibly);
    reservations.forEach(DatagramSocket::close);
  }

  @Test
  void tokensOnlyRiseWhileHoldersAndMembersDie() throws Exception {
    int port = freeBasePort();
    endpoints = Stream.of(1, 2, 3).map(id -> "127.0.0.1:" + (port + id)).toArray(String[]::new);
    Run cluster = startCluster(port);
    await("a healthy cluster", () -> admin("status").exitCode() == 0);

    terminatedClientStopsItsProgramAndReleases();
    waitersOutliveTheHolderAndTheLeader(cluster);
    holderStopsItsProgramWhenTheClusterStops(cluster);

    List<Long> tokens = tokens();
    assertThat(tokens).hasSize(5).isSorted().doesNotHaveDuplicates();
    Run restarted = startCluster(port);
    Run tutorial = java(LockClient.class.getName(), endpoints);
    assertThat(tutorial.exitCode()).isZero();
    assertThat(tutorial.number("printing with token (\\d+)")).isGreaterThan(tokens.get(4));

    tokensRiseAfterARecoveryThatLostTheHolder(restarted, port);
  }

  /**
   * The archive is member 1's directory as release 792c0118 left it after SIGKILL. Its cluster
   * issued token 8, took a snapshot, removed members 2 and 3 so that it can run on any port, and
   * issued token 50.
   */
  @Test
  void tokensRiseOnTheDataOfAnEarlierRelease() throws Exception {
    Path data = directory.resolve("data/1");
    unzip(Path.of("src/test/resources/member-792c0118.zip"), data);
    int port = freeBasePort();
    Run member = locks("member", "data", "" + port, "1");
    await("member 1", () -> member.output().contains(" serves "));

    try (var client =
        RemoteClient.builder("127.0.0.1:" + (port + 1))
            .discovery(false)
            .timeout(Duration.ofMinutes(2))
            .build(Locks.PROTOCOL)) {
      long token = client.propose(new Locks.Acquire("next", "printer", 3600)).get().value();
      assertThat(token).isGreaterThan(50);
      assertThat(client.query("printer").get()).isEqualTo(token);
    }
    assertThat(data.resolve("wal")).as("a second log").doesNotExist();
  }

  @Test
  void badArgumentsNameTheRemedy() throws Exception {
    assertRefused("PORT must be 1 to 65522, but is '70000'", "cluster", "data", "70000");
    assertRefused("ID must be 1 to 3, but is '4'", "member", "data", "7300", "4");
    assertRefused("--lease must be 1 to 3600, but is '0'", "run", "--lease", "0", "job", "true");
    assertRefused("--timeout must be 0 to 9999999", "run", "--timeout", "1m", "job", "true");
    assertRefused("--lease needs a value", "run", "--lease");
    assertRefused("run needs a lock and a program", "run", "job", "--");
    assertRefused("locks: --endpoints: ", "run", "--endpoints", "127.0.0.1:x", "job", "true");
    assertThat(directory.resolve("data")).doesNotExist();
  }

  private void terminatedClientStopsItsProgramAndReleases() throws Exception {
    Run holder = runLocked(600, SLEEP_IN_A_CHILD);
    ProcessHandle child = awaitChild();
    try (var client = RemoteClient.builder(endpoints).build(Locks.PROTOCOL)) {
      assertThat(client.query("job").get()).isEqualTo(tokens().get(0));
      Run impatient = locks("run", "--endpoints", endpoints[0], "--timeout", "1", "job", "true");
      assertThat(impatient.exitCode()).isEqualTo(75);
      assertThat(impatient.output()).contains("did not get the lock", "--timeout");
      holder.process().destroy();

      assertThat(holder.exitCode()).isEqualTo(143);
      assertThat(isRunning(child)).isFalse();
      assertThat(client.query("job").get()).isZero();
    }
  }

  private void waitersOutliveTheHolderAndTheLeader(Run cluster) throws Exception {
    Run holder = runLocked(6, SLEEP_IN_A_CHILD);
    ProcessHandle child = awaitChild();
    // mkdir fails if the other waiter is inside too.
    String exclusive = "mkdir inside && sleep 0.5 && rmdir inside && exit 7";
    List<Run> waiters = List.of(runLocked(30, exclusive), runLocked(30, exclusive));
    Run members = admin("members");
    assertThat(members.exitCode()).isZero();
    assertThat(tokens()).as("only the holder has started").hasSize(2);

    holder.process().destroyForcibly().waitFor();
    child.destroyForcibly();
    kill(cluster, members.number("(\\d) +leader"));

    for (Run waiter : waiters) {
      assertThat(waiter.exitCode()).as(waiter.output()).isEqualTo(7);
    }
  }

  private void holderStopsItsProgramWhenTheClusterStops(Run cluster) throws Exception {
    Run holder = runLocked(6, "trap '' TERM; " + SLEEP_IN_A_CHILD);
    ProcessHandle child = awaitChild();
    List<ProcessHandle> members = cluster.process().descendants().toList();
    cluster.process().destroy();

    assertThat(cluster.exitCode()).isEqualTo(143);
    assertThat(members).hasSize(2).noneMatch(ProcessHandle::isAlive);
    assertThat(holder.exitCode()).isEqualTo(75);
    assertThat(holder.output()).contains("lost the lock, stopping the program");
    assertThat(isRunning(child)).isFalse();
  }

  private void tokensRiseAfterARecoveryThatLostTheHolder(Run cluster, int port) throws Exception {
    try (var client =
        RemoteClient.builder(endpoints).timeout(Duration.ofMinutes(2)).build(Locks.PROTOCOL)) {
      kill(cluster, 1);
      long lost = client.propose(new Locks.Acquire("lost", "job", 3600)).get().result();
      kill(cluster, 2);
      kill(cluster, 3);
      Run survivor = locks("member", "data", "" + port, "1");
      await("member 1", () -> survivor.output().contains(" serves "));

      Run recovery = admin("recover");
      assertThat(recovery.exitCode()).as(recovery.output()).isZero();

      assertThatThrownBy(() -> client.propose(new Locks.Renew("lost")).get())
          .hasMessageContaining("the lease has ended");
      long next = client.propose(new Locks.Acquire("next", "job", 3600)).get().result();
      client.propose(new Locks.Release("next")).get();
      assertThat(runLocked(30, "true").exitCode()).isZero();
      assertThat(List.of(tokens().get(4), lost, next, tokens().get(5)))
          .isSorted()
          .doesNotHaveDuplicates();
    }
  }

  private static void unzip(Path archive, Path target) throws IOException {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry entry : zip.stream().toList()) {
        Path file = target.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip.getInputStream(entry), file);
      }
    }
  }

  private static void kill(Run cluster, long member) throws Exception {
    long pid = cluster.number("member " + member + " is process (\\d+)");
    ProcessHandle process = ProcessHandle.of(pid).orElseThrow();
    assertThat(process.destroyForcibly()).isTrue();
    await("the end of member " + member, () -> !isRunning(process));
  }

  private void assertRefused(String message, String... arguments) throws Exception {
    Run run = locks(arguments);
    assertThat(run.exitCode()).as(run.output()).isEqualTo(2);
    assertThat(run.output()).contains(message);
  }

  private Run startCluster(int port) throws Exception {
    Run cluster = locks("cluster", "data", "" + port);
    await(
        "three members",
        () -> cluster.output().lines().filter(line -> line.contains(" serves ")).count() == 3);
    return cluster;
  }

  /** Runs the shell commands under the lock, after appending the token to a file. */
  private Run runLocked(int leaseSeconds, String commands) throws IOException {
    String script = "echo $LOCK_TOKEN >>tokens; " + commands;
    String all = String.join(",", endpoints);
    return locks(
        "run", "--endpoints", all, "--lease", "" + leaseSeconds, "job", "sh", "-c", script);
  }

  private List<Long> tokens() throws IOException {
    return Files.readAllLines(directory.resolve("tokens")).stream().map(Long::valueOf).toList();
  }

  /** Waits for the process that {@link #SLEEP_IN_A_CHILD} starts. */
  private ProcessHandle awaitChild() throws Exception {
    Path file = directory.resolve("child");
    await("the program", () -> Files.exists(file) && Files.readString(file).endsWith("\n"));
    long pid = Long.parseLong(Files.readString(file).strip());
    Files.delete(file);
    ProcessHandle child = ProcessHandle.of(pid).orElseThrow();
    children.add(child);
    assertThat(isRunning(child)).isTrue();
    return child;
  }

  /** An orphan that has exited counts as alive until init reaps it, but has no command. */
  private static boolean isRunning(ProcessHandle process) {
    return process.isAlive() && process.info().command().isPresent();
  }

  private Run admin(String command) throws IOException {
    return java("dev.balsa.admin.AdminTool", "--endpoints", endpoints[0], "--yes", command);
  }

  private Run locks(String... arguments) throws IOException {
    return start(List.of(Path.of("bin/locks").toAbsolutePath().toString()), arguments);
  }

  private Run java(String main, String... arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    return start(List.of(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, main), arguments);
  }

  private Run start(List<String> program, String... arguments) throws IOException {
    Path log = directory.resolve(runs.size() + ".log");
    ProcessBuilder builder =
        new ProcessBuilder(Stream.concat(program.stream(), Stream.of(arguments)).toList())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Run run = new Run(builder.start(), log);
    runs.add(run);
    return run;
  }

  /** A port whose successors are free too, reserved as {@link FreePorts} does. */
  private int freeBasePort() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    while (true) {
      int base = FreePorts.port();
      try {
        for (int port = base + 1; port <= base + 13; port++) {
          reservations.add(new DatagramSocket(port, loopback));
          new ServerSocket(port, 1, loopback).close();
        }
        return base;
      } catch (BindException taken) {
        System.out.println("a port after " + base + " is taken");
      }
    }
  }
}
