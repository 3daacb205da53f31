// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.copy;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.LoopbackCertificate;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Host processes with mutual TLS on both ports, and the tool that administers them. */
@NullMarked
final class CopyCluster implements AutoCloseable {
  private final CopyBenchmark.Setup setup;
  private final int megabytes;
  private final Path directory;
  private final Path memberTls;
  private final Path clientTls;
  private final List<MemberJvm> hosts = new ArrayList<>();
  private final List<String> addresses = new ArrayList<>();
  private long toolPeakBytes;

  CopyCluster(CopyBenchmark.Setup setup, int megabytes, Path directory)
      throws IOException, InterruptedException {
    this.setup = setup;
    this.megabytes = megabytes;
    this.directory = directory;
    memberTls = Files.createDirectories(directory.resolve("member-tls"));
    clientTls = Files.createDirectories(directory.resolve("client-tls"));
    LoopbackCertificate.create(memberTls);
    LoopbackCertificate.create(clientTls);
  }

  /** Returns when all founders are ready. */
  void start(int size, String... furtherSettings) throws IOException, InterruptedException {
    String founders = String.join(",", MemberJvm.reserveAddresses(size));
    // A database must move in the same heap whatever its size.
    int heapMebibytes = 256 + (setup.store().equals("heap") ? 6 * megabytes : 0);
    List<String> options = List.of("-Xmx" + heapMebibytes + "m");
    for (int id = 1; id <= size; id++) {
      String address = "127.0.0.1:" + Ports.reserve(1);
      addresses.add(address);
      List<String> arguments = new ArrayList<>(List.of(setup.store(), "--remote.admins=bench"));
      arguments.addAll(List.of("--members=" + founders, "--remote.bind=" + address));
      arguments.addAll(tlsSettings("peer", memberTls));
      arguments.addAll(tlsSettings("remote", clientTls));
      arguments.addAll(List.of(furtherSettings));
      String main = CopyHost.class.getName();
      hosts.add(new MemberJvm(main, setup.classPath(), id, directory, options, arguments));
    }
    for (MemberJvm host : hosts) {
      Questions.await("the hosts to be ready", () -> host.ask("is-ready") == 1);
    }
  }

  private List<String> tlsSettings(String port, Path trusted) {
    return List.of(
        "--" + port + ".cert-file=" + memberTls.resolve("tls.crt"),
        "--" + port + ".key-file=" + memberTls.resolve("tls.key"),
        "--" + port + ".ca-file=" + trusted.resolve("tls.crt"));
  }

  /** Creates an empty shard on hosts 1 to 3. */
  void create(long shard) throws IOException, InterruptedException {
    Questions.await("shard " + shard, () -> hosts.get(0).ask("create", shard, 1, 2, 3) == 1);
  }

  /** Returns when hosts 1 to 3 have the shard's current state. */
  void awaitReplicas(long shard) throws IOException, InterruptedException {
    for (MemberJvm host : hosts.subList(0, 3)) {
      Questions.await("the replicas of shard " + shard, () -> host.ask("serves", shard) == 1);
    }
  }

  RemoteClient<Rows.Command, Long, String, Long> newClient() throws IOException {
    return RemoteClient.builder(addresses.toArray(String[]::new))
        .tls(
            LoopbackCertificate.load(clientTls).keyManager(),
            LoopbackCertificate.load(memberTls).trustManager())
        // A write that a step holds up must be measured, and not fail.
        .timeout(Duration.ofMinutes(10))
        .attemptTimeout(Duration.ofMinutes(2))
        .build(Rows.PROTOCOL);
  }

  /** Runs balsa-admin in a process of its own, as an operator does. */
  void admin(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(setup.tool().toString(), "-t", "1200"));
    command.addAll(List.of("--endpoints", addresses.get(0)));
    command.addAll(List.of("--cacert", memberTls.resolve("tls.crt").toString()));
    command.addAll(List.of("--cert", clientTls.resolve("tls.crt").toString()));
    command.addAll(List.of("--key", clientTls.resolve("tls.key").toString()));
    command.addAll(List.of(arguments));
    Path log = directory.resolve("admin.log");
    Process tool =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      while (!tool.waitFor(100, TimeUnit.MILLISECONDS)) {
        toolPeakBytes = Math.max(toolPeakBytes, ProcessUsage.peakBytes(tool.pid()));
      }
    } finally {
      tool.destroyForcibly();
    }
    if (tool.exitValue() != 0) {
      throw new BenchException(
          "balsa-admin " + String.join(" ", arguments) + " failed: " + Processes.tail(log, 5));
    }
  }

  /** What the hosts, this process and the tools that have ended have used so far. */
  ProcessUsage usage() throws IOException {
    ProcessUsage sum = ProcessUsage.of(ProcessHandle.current().pid());
    for (MemberJvm host : hosts) {
      sum = sum.plus(ProcessUsage.of(host.process().pid()));
    }
    return sum;
  }

  long toolPeakBytes() {
    return toolPeakBytes;
  }

  long hostPeakBytes() {
    return hosts.stream()
        .mapToLong(host -> ProcessUsage.peakBytes(host.process().pid()))
        .max()
        .orElse(0);
  }

  @Override
  public void close() {
    hosts.forEach(MemberJvm::close);
  }
}
