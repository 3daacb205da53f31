// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Runs processes with the arguments of the manifest, which differ only in {@code HOSTNAME}. A hosts
 * file gives each its own loopback address.
 */
@Tag("e2e")
@Timeout(900)
@DisabledOnOs(value = OS.MAC, disabledReason = "has only one loopback address")
class StatefulSetTest {
  @TempDir Path directory;
  private final Map<String, Process> processes = new TreeMap<>();
  private final List<String> arguments = new ArrayList<>();
  private int remotePort;
  private int httpPort;

  @BeforeEach
  void readTheManifest() throws IOException {
    remotePort = FreePorts.port();
    httpPort = FreePorts.port();
    String manifest =
        Files.readString(Path.of("deploy/kubernetes.yaml"))
            .replace("0.0.0.0", "${HOSTNAME}.jobs.test.svc")
            .replace("$(NAMESPACE)", "test")
            .replace("/var/lib/jobs", "${HOSTNAME}")
            .replace(":7100", ":" + FreePorts.port())
            .replace(":7200", ":" + remotePort)
            .replace("=7300", "=" + httpPort);
    arguments.add(JobsApplication.class.getName());
    Pattern.compile("(?m)^ +- (--.*)$")
        .matcher(manifest)
        .results()
        .forEach(line -> arguments.add(line.group(1)));
    arguments.addAll(List.of("--balsa.wal.segment-bytes=1MB", "--balsa.node.election-ticks=30"));
    List<String> hosts = new ArrayList<>(List.of("127.0.0.1 localhost"));
    for (int pod = 0; pod < 5; pod++) {
      hosts.add(ip(pod) + " jobs-" + pod + ".jobs.test.svc");
    }
    Files.write(directory.resolve("hosts"), hosts);
  }

  @AfterEach
  void stopAll() {
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }

  private static String ip(int pod) {
    return "127.0.0." + (10 + pod);
  }

  private Process java(String name, List<String> rest) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-Djava.io.tmpdir=" + directory,
                "-Djdk.net.hosts.file=" + directory.resolve("hosts"),
                "-cp",
                System.getProperty("java.class.path")));
    command.addAll(rest);
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile());
    builder.environment().put("HOSTNAME", name);
    Process process = builder.start();
    processes.put(name, process);
    return process;
  }

  private String log(String name) throws IOException {
    return Files.readString(directory.resolve(name + ".log"));
  }

  private void startAndAwait(int... pods) throws Exception {
    for (int pod : pods) {
      java("jobs-" + pod, arguments);
    }
    for (int pod : pods) {
      while (!isReady(pod)) {
        assertThat(processes.get("jobs-" + pod).isAlive()).as(log("jobs-" + pod)).isTrue();
        Thread.sleep(250);
      }
    }
  }

  private boolean isReady(int pod) {
    try {
      URLConnection probe =
          URI.create("http://" + ip(pod) + ":" + httpPort + "/actuator/health/readiness")
              .toURL()
              .openConnection(Proxy.NO_PROXY);
      probe.setReadTimeout(60_000);
      probe.getInputStream().close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void kill(int pod) {
    processes.get("jobs-" + pod).destroyForcibly().onExit().join();
  }

  /** An election can fail a command, and these are safe to repeat. */
  private void admin(String command) throws Exception {
    List<String> line = new ArrayList<>(List.of("dev.balsa.admin.AdminTool", "-y", "--plaintext"));
    line.addAll(List.of("-e", ip(1) + ":" + remotePort, "-t", "2m"));
    line.addAll(List.of(command.split(" ", -1)));
    for (int attempt = 1; java("admin", line).waitFor() != 0; attempt++) {
      assertThat(attempt).as(log("admin")).isLessThan(5);
    }
  }

  private void runClient(String action) throws Exception {
    List<String> line = List.of(Client.class.getName(), ip(3) + ":" + remotePort, action);
    assertThat(java("client", line).waitFor()).as(log("client")).isZero();
  }

  /** In a process of its own, which has the hosts file. */
  static final class Client {
    public static void main(String[] args) throws Exception {
      try (var client = RemoteClient.builder(args[0]).plaintext().build(Jobs.PROTOCOL)) {
        for (int attempt = 1; ; attempt++) {
          try {
            if (args[1].equals("submit")) {
              client.proposeOnce(1, "the job", new Jobs.Submit("resize cat.png")).get();
            }
            System.out.println("waiting: " + client.query(1, Jobs.State.WAITING).get() + ".");
            return;
          } catch (ExecutionException e) {
            if (attempt == 10) {
              throw e;
            }
          }
        }
      }
    }
  }

  @Test
  void growsFromThreeToFiveAndAnEmptiedFounderReturns() throws Exception {
    startAndAwait(0, 1, 2);
    startAndAwait(3, 4);
    admin("create 1 --hosts 1,4,5");
    runClient("submit");

    kill(0);
    assertThat(FileSystemUtils.deleteRecursively(directory.resolve("jobs-0"))).isTrue();
    startAndAwait(0);
    assertThat(log("jobs-0")).contains("belongs to an existing cluster");

    // The shard's quorum now needs the emptied pod, so wait until it votes again.
    do {
      admin("members --group 1");
    } while (!Pattern.compile("(?m)^1 +1 +(voter|leader) +RUNNING").matcher(log("admin")).find());
    kill(4);
    runClient("count");
    assertThat(log("client")).contains("waiting: 1.");
  }
}
