// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts servers, and closes them after each test. */
@Timeout(300)
abstract class Servers {
  @TempDir Path directory;
  private final List<BalsaServer<?, ?, ?>> started = new ArrayList<>();

  Path data() {
    return directory.resolve("data");
  }

  /** A sole member on free ports, unless the arguments say otherwise. */
  String[] soleMember(String... arguments) throws IOException {
    Stream<String> usual =
        Stream.of(
            "--id=1",
            "--data-dir=" + data(),
            "--members=1=" + FreePorts.address(),
            "--remote.bind=" + FreePorts.address(),
            "--management.bind=127.0.0.1:0");
    return Stream.concat(usual, Stream.of(arguments)).toArray(String[]::new);
  }

  BalsaServer<Long, Long, Total> start(String... arguments) throws IOException {
    var server = Total.server().start(soleMember(arguments));
    started.add(server);
    return server;
  }

  BalsaServer<Long, Long, Total> startReady(String... arguments) throws Exception {
    var server = start(arguments);
    // Has no effect without peer TLS, or on a directory that has run.
    var _ = server.group().node().found(DEADLINE);
    awaitSettled(List.of(server.group().node()));
    await(server::isReady);
    return server;
  }

  /** A process with a heap of 64 MiB. */
  static ProcessBuilder smallJvm(Class<?> main, String... arguments) {
    var command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx64m",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            main.getName());
    command.command().addAll(List.of(arguments));
    return command;
  }

  /** Its output goes to the file {@code log}. */
  void assertExits(int code, ProcessBuilder command) throws Exception {
    Path log = directory.resolve("log");
    Process process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(log)).isEqualTo(code);
    } finally {
      process.destroyForcibly();
    }
  }

  static long total(BalsaServer<Long, Long, Total> server) throws Exception {
    return awaitServed(() -> server.group().read(machine -> machine.total));
  }

  static HttpURLConnection http(BalsaServer<?, ?, ?> server, String path) throws IOException {
    return (HttpURLConnection)
        URI.create("http://" + server.managementAddress() + path)
            .toURL()
            .openConnection(Proxy.NO_PROXY);
  }

  @AfterEach
  void closeAll() {
    started.forEach(BalsaServer::close);
  }
}
