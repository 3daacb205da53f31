// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.StartException;
import dev.balsa.examples.kv.trial.Ports;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The launcher's readiness check against real members. */
class ReadinessTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir private Path directory;
  private final int port = Ports.reserve(3);
  private final String peerUrl = "http://127.0.0.1:" + (port + 1);

  private KvMember start(String flag) throws StartException {
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs(
        "--name=a",
        "--data-dir=" + directory,
        "--wal-segment-mib=1",
        "--listen-client-urls=http://127.0.0.1:" + port,
        "--listen-peer-urls=" + peerUrl,
        flag);
    return KvMember.start(parser.<ServerCommand>getCommand().call());
  }

  @Test
  void memberIsReadyOnceItServes() throws StartException {
    assertThat(Readiness.of(port)).isEqualTo(Readiness.NOT_READY);
    try (KvMember member = start("--initial-cluster=a=" + peerUrl)) {
      assertThat(
              Processes.await(TIMEOUT, () -> Readiness.of(member.clientPort()) == Readiness.READY))
          .isTrue();
    }
  }

  @Test
  void memberWithoutAQuorumIsNotReady() throws StartException {
    try (KvMember member =
        start("--initial-cluster=a=" + peerUrl + ",b=http://127.0.0.1:" + (port + 2))) {
      assertThat(Readiness.of(member.clientPort())).isEqualTo(Readiness.NOT_READY);
    }
  }

  @Test
  void memberThatRefusesHttpIsAskedOverGrpc() throws StartException {
    DetachedMember asked = new DetachedMember(1, port, port + 1, directory);
    try (KvMember member = start("--host-whitelist=other.example")) {
      assertThat(Processes.await(TIMEOUT, () -> asked.tryRead(Duration.ZERO) == null)).isTrue();
      assertThat(Readiness.of(member.clientPort())).isEqualTo(Readiness.UNKNOWN);
    } finally {
      asked.closeChannel();
    }
  }
}
