// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.BalsaRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ServerProcessTest extends Servers {
  /** An application with a thread of its own, whose onStart never returns. */
  static final class UnfinishedStart {
    public static void main(String[] args) {
      new Thread(new CompletableFuture<Void>()::join).start();
      Total.server().onStart(UnfinishedStart::onStart).run(args);
    }

    private static void onStart(BalsaServer<?, ?, ?> server) {
      server.onClose(() -> System.out.println("onClose has run"));
      server.onClose(
          () -> {
            throw new NoClassDefFoundError("injected into close");
          });
      if (Boolean.getBoolean("throws")) {
        throw new ExceptionInInitializerError("injected into onStart");
      }
      System.out.println("in onStart");
      new CompletableFuture<Void>().join();
    }
  }

  private Path log;
  private Process process;

  /** No name resolves in that process, because its hosts file is empty. */
  private void launch(List<String> main, String... arguments) throws IOException {
    log = directory.resolve("log");
    var command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Djdk.net.hosts.file=" + Files.createFile(directory.resolve("hosts")),
            "-cp",
            System.getProperty("java.class.path"));
    command.command().addAll(main);
    command.command().addAll(List.of(arguments));
    command.environment().put("BALSA_NODE_TIK", "1s");
    process =
        command
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
  }

  private void terminateAfter(String line) throws InterruptedException {
    awaitAsserted(() -> assertThat(log).content().contains(line));
    process.destroy();
    assertThat(process.waitFor()).isEqualTo(143);
  }

  @AfterEach
  void kill() {
    process.destroyForcibly();
  }

  @Test
  void anErrorInOnStartClosesTheServerAndEndsTheProcess() throws Exception {
    launch(List.of("-Dthrows=true", UnfinishedStart.class.getName()), soleMember("--remote.bind="));
    assertThat(process.waitFor()).isEqualTo(1);
    assertThat(log).content().contains("onClose has run", "has stopped: injected into onStart");
  }

  @Test
  void versionNamesBothReleasesAndStartsNothing() throws Exception {
    launch(List.of(Total.class.getName()), soleMember("--version"));
    assertThat(process.waitFor()).isZero();
    assertThat(Files.readAllLines(log))
        .contains("Balsa " + BalsaRelease.CURRENT, "supports application version 1");
    assertThat(data()).doesNotExist();
  }

  @Test
  void sigtermDuringOnStartClosesTheServer() throws Exception {
    launch(List.of(UnfinishedStart.class.getName()), soleMember("--remote.bind="));
    terminateAfter("in onStart");
    assertThat(log)
        .content()
        .contains(
            "onClose has run",
            "member 1 runs Balsa " + BalsaRelease.CURRENT + ", and supports application version 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members=1=", "--remote.bind=", "--management.bind="})
  void aNameThatDoesNotResolveAllowsARestart(String setting) throws Exception {
    launch(
        List.of(Total.class.getName()),
        soleMember(setting + "late.test:7000", "--peer.plaintext=true"));
    assertThat(process.waitFor()).isEqualTo(1);
    assertThat(log).content().contains("late.test", "start again once it does");
    assertThat(data().resolve("wal")).doesNotExist();
  }

  @Test
  void devRunsInTheWorkingDirectoryAndClosesOnSigterm() throws Exception {
    launch(
        List.of(Total.class.getName()),
        "--dev",
        "--peer.bind=127.0.0.1:0",
        "--remote.bind=127.0.0.1:0",
        "--management.bind=127.0.0.1:0");
    terminateAfter("stop it with");
    assertThat(log)
        .content()
        .contains("did you mean balsa.node.tick?", "closing; ready: false")
        .doesNotContain("ERROR");
    assertThat(directory.resolve("balsa-data/wal")).isNotEmptyDirectory();
  }
}
