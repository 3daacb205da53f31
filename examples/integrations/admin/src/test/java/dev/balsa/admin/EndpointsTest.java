// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.Authorizer;
import dev.balsa.remote.ResumingServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Timeout(300)
@Isolated("sets a system property")
class EndpointsTest {
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  @Tag("slow")
  void aChannelThatReconnectsResumesNoSession(String version, @TempDir Path directory)
      throws Exception {
    TestCa ca = new TestCa(directory);
    Path ops = ca.pem("CN=ops");
    Endpoints endpoints =
        CommandLine.populateCommand(
            new Endpoints(), "--cacert=" + ca.file, "--cert=" + ops, "--key=" + ops);
    try (var server = new ResumingServer(ca.certificates("CN=host", ca), version)) {
      var unused =
          endpoints
              .stub("127.0.0.1:" + server.port())
              .withWaitForReady()
              .snapshot(Target.getDefaultInstance());

      assertThat(server.sessions.take()).isNotEqualTo(server.sessions.take());
    } finally {
      endpoints.close();
    }
  }

  /** The JVM does not know this hosts file, so the first attempt fails and is cached. */
  @Test
  @Tag("slow")
  void aNameThatDidNotResolveIsLookedUpAgain(@TempDir Path directory) throws Exception {
    Endpoints endpoints = CommandLine.populateCommand(new Endpoints(), "--plaintext");
    try (TestCluster cluster = new TestCluster()) {
      String address =
          cluster
              .start(directory, 1, false, settings -> settings.authorizer(Authorizer.ALLOW_ALL))
              .host(1)
              .address;
      Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 pod-0.invalid\n");
      System.setProperty("jdk.net.hosts.file", hosts.toString());
      String named = address.replace("127.0.0.1", "pod-0.invalid");
      HostReport report =
          awaitSuccess(
              () -> endpoints.stub(named).inspect(Target.getDefaultInstance()).get(),
              failure -> failure.toString().contains("UNAVAILABLE"));
      assertThat(report.getId()).isEqualTo(1);
    } finally {
      System.clearProperty("jdk.net.hosts.file");
      endpoints.close();
    }
  }
}
