// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ServerProcessTest extends Servers {
  @Test
  void devRunsInTheWorkingDirectoryAndClosesOnSigterm() throws Exception {
    Path log = directory.resolve("log");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var command =
        new ProcessBuilder(
            java,
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            Total.class.getName(),
            "--dev",
            "--peer.bind=127.0.0.1:0",
            "--remote.bind=127.0.0.1:0",
            "--management.bind=127.0.0.1:0");
    command.environment().put("BALSA_NODE_TIK", "1s");
    Process process =
        command
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      awaitAsserted(() -> assertThat(log).content().contains("stop it with"));
      process.destroy();
      assertThat(process.waitFor()).isEqualTo(143);
    } finally {
      process.destroyForcibly();
    }
    assertThat(log)
        .content()
        .contains("did you mean balsa.node.tick?", "closing; ready: false")
        .doesNotContain("ERROR");
    assertThat(directory.resolve("balsa-data/wal")).isNotEmptyDirectory();
  }
}
