// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.testkit.Loopback;
import dev.balsa.remote.RemoteClient;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/**
 * Runs the image's entry point with the arguments of the manifest, in processes that differ only in
 * {@code HOSTNAME}. A hosts file gives each its own loopback address.
 */
@Tag("e2e")
@Tag("extended")
@Timeout(900)
class StatefulSetTest {
  @TempDir Path directory;
  private final Map<String, Process> processes = new TreeMap<>();
  private final List<String> arguments = new ArrayList<>();
  private int remotePort;
  private int httpPort;
  private int managementPort;
  private Image image;

  @BeforeAll
  static void requireMoreAddresses() {
    Loopback.assumeAvailable("127.0.0.10");
  }

  @BeforeEach
  void readTheManifest() throws IOException {
    remotePort = FreePorts.port();
    httpPort = FreePorts.port();
    managementPort = FreePorts.port();
    String manifest =
        Files.readString(Path.of("deploy/kubernetes.yaml"))
            .replace("0.0.0.0", "${HOSTNAME}.jobs.test.svc")
            .replace("$(NAMESPACE)", "test")
            .replace("/var/lib/jobs", "${HOSTNAME}")
            .replace(":7100", ":" + FreePorts.port())
            .replace(":7200", ":" + remotePort)
            .replace("=7300", "=" + httpPort)
            .replace("=7400", "=" + managementPort);
    image = Image.build(directory.resolve("image"));
    arguments.addAll(image.entryPoint());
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

  private Process start(String name, List<String> command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(Stream.concat(Stream.of("env"), command.stream()).toList())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile());
    builder.environment().put("HOSTNAME", name);
    Path java = Path.of(System.getProperty("java.home"), "bin");
    builder.environment().put("PATH", java + File.pathSeparator + System.getenv("PATH"));
    builder
        .environment()
        .put(
            "JAVA_TOOL_OPTIONS",
            "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Djava.io.tmpdir=%s -Djdk.net.hosts.file=%s"
                .formatted(directory, directory.resolve("hosts")));
    Process process = builder.start();
    processes.put(name, process);
    return process;
  }

  private String log(String name) throws IOException {
    return Files.readString(directory.resolve(name + ".log"));
  }

  private void startAndAwait(int... pods) throws Exception {
    for (int pod : pods) {
      start("jobs-" + pod, arguments);
    }
    awaitReady(pods);
  }

  private void awaitReady(int... pods) throws Exception {
    for (int pod : pods) {
      await(
          "pod " + pod + " is ready",
          () -> {
            assertThat(processes.get("jobs-" + pod).isAlive()).as(log("jobs-" + pod)).isTrue();
            return isReady(pod);
          });
    }
  }

  private boolean isReady(int pod) {
    try {
      URLConnection probe =
          URI.create("http://" + ip(pod) + ":" + managementPort + "/actuator/health/readiness")
              .toURL()
              .openConnection(Proxy.NO_PROXY);
      probe.setReadTimeout(60_000);
      probe.getInputStream().close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private int submit(int port) throws Exception {
    URI uri = URI.create("http://" + ip(0) + ":" + port + "/shards/1/jobs?payload=resize");
    var post = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    post.setRequestMethod("POST");
    post.setRequestProperty("Idempotency-Key", "over HTTP");
    return post.getResponseCode();
  }

  private void kill(int pod) {
    processes.get("jobs-" + pod).destroyForcibly().onExit().join();
  }

  /** An election can fail a command, and these are safe to repeat. */
  private void admin(String command) throws Exception {
    List<String> line = new ArrayList<>(List.of(image.program("balsa-admin"), "-y", "--plaintext"));
    line.addAll(List.of("-e", ip(1) + ":" + remotePort, "-t", "2m"));
    line.addAll(List.of(command.split(" ", -1)));
    for (int attempt = 1; start("admin", line).waitFor() != 0; attempt++) {
      assertThat(attempt).as(log("admin")).isLessThan(5);
    }
  }

  private void runClient(String action) throws Exception {
    List<String> line =
        List.of(
            "java",
            "-cp",
            System.getProperty("java.class.path"),
            Client.class.getName(),
            ip(3) + ":" + remotePort,
            action);
    assertThat(start("client", line).waitFor()).as(log("client")).isZero();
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
    for (int pod = 0; pod < 3; pod++) {
      start("jobs-" + pod, arguments);
    }
    admin("init");
    awaitReady(0, 1, 2);
    startAndAwait(3, 4);
    admin("create 1 --hosts 1,4,5");
    runClient("submit");

    kill(0);
    assertThat(FileSystemUtils.deleteRecursively(directory.resolve("jobs-0"))).isTrue();
    startAndAwait(0);
    assertThat(log("jobs-0")).contains("belongs to an existing cluster");

    // The shard's quorum now needs the emptied pod, which votes because it is ready.
    kill(4);
    runClient("count");
    assertThat(log("client")).contains("waiting: 1.");

    assertThat(submit(managementPort)).isEqualTo(404);
    int status = awaitValue(() -> submit(httpPort), code -> code < 500);
    assertThat(status).isEqualTo(200);

    String pipe = "\"$0\" --plaintext -e $1 -t 2m backup - >backup.tar && \"$0\" verify backup.tar";
    List<String> line =
        List.of("sh", "-c", pipe, image.program("balsa-admin"), ip(1) + ":" + remotePort);
    assertThat(start("backup", line).waitFor()).as(log("backup")).isZero();
    line =
        List.of(
            image.program("balsa-admin"), "--plaintext", "-e", ip(1) + ":" + remotePort, "status");
    assertThat(start("status", line).waitFor()).as(log("status")).isNotZero();
    assertThat(log("status")).contains("host-down");
  }
}
