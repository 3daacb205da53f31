// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.examples.counter.manual.SimulatedPagesTest.Account;
import dev.balsa.examples.counter.manual.SimulatedPagesTest.Command;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The README's account with an HTTP port, and the programs and relays that call it on loopback. */
abstract class HttpFixture {
  @TempDir Path directory;
  int port;
  private BalsaServer<Command, Long, Account> server;
  private final Deque<AutoCloseable> started = new ConcurrentLinkedDeque<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** Serves one connection of a relay, which has its own connection to the account. */
  interface Relay {
    void serve(Socket client, Socket member) throws Exception;
  }

  @AfterEach
  void stopAll() throws Exception {
    while (!started.isEmpty()) {
      started.pop().close();
    }
    threads.shutdownNow();
  }

  void startAccount(String... settings) throws IOException {
    port = FreePorts.port();
    List<String> all = new ArrayList<>(List.of(settings));
    all.addAll(List.of("--dev", "--data-dir=" + directory.resolve("data")));
    all.addAll(List.of("--wal.segment-bytes=1MB", "--remote.http-bind=127.0.0.1:" + port));
    all.add("--node.request-timeout=" + DEADLINE_SECONDS + "s");
    for (String name : List.of("peer", "remote", "management")) {
      all.add("--" + name + ".bind=" + FreePorts.address());
    }
    server =
        BalsaServer.of(ReadmeServiceTest.PROTOCOL, new Account(), (it, query) -> it.balance)
            .start(all.toArray(String[]::new));
    started.push(server);
    awaitSettled(server.group().node());
  }

  long balance() throws Exception {
    return server.group().read(account -> account.balance).get();
  }

  /** Returns the relay's port. */
  int startRelay(Relay relay) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    ServerSocket listener = new ServerSocket(0, 100, loopback);
    started.push(listener);
    inBackground(
        () -> {
          while (true) {
            Socket client = listener.accept();
            inBackground(
                () -> {
                  try (client;
                      Socket member = new Socket(loopback, port)) {
                    relay.serve(client, member);
                  }
                  return null;
                });
          }
        });
    return listener.getLocalPort();
  }

  void forward(Socket from, Socket to) {
    inBackground(() -> from.getInputStream().transferTo(to.getOutputStream()));
  }

  /** The task ends with an exception when its socket closes. */
  private void inBackground(Callable<?> task) {
    var _ = threads.submit(task);
  }

  /** Starts a Bash script in the directory. The test's end kills it with its children. */
  Process start(String script, Path output) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("bash", "-ec", script);
    builder.environment().put("no_proxy", "*");
    builder.directory(directory.toFile()).redirectErrorStream(true);
    Process process = builder.redirectOutput(output.toFile()).start();
    started.push(
        () -> {
          List<ProcessHandle> children = process.descendants().toList();
          process.destroyForcibly().waitFor(); // first, so that it replaces no child
          children.forEach(ProcessHandle::destroyForcibly);
        });
    return process;
  }

  /** Runs a script, which must succeed, and returns its output. */
  String run(String script) throws Exception {
    Path output = Files.createTempFile(directory, "output", ".log");
    Process process = start("curl() { command curl -qsS \"$@\"; }\n" + script, output);
    assertThat(process.waitFor(DEADLINE_SECONDS, SECONDS) && process.exitValue() == 0)
        .as("%s%n%s", script, Files.readString(output))
        .isTrue();
    return Files.readString(output);
  }

  void assumeInstalled(String... programs) throws Exception {
    for (String program : programs) {
      assumeTrue(!run("command -v " + program + " || true").isEmpty(), program + " is missing");
    }
  }
}
