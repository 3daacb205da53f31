// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteServer;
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
      var _ =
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

  @Test
  @Tag("slow")
  void aNameMayHaveAnUnderscoreAndTheCertificateMustListIt(@TempDir Path directory)
      throws Exception {
    TestCa ca = new TestCa(directory);
    Path ops = ca.pem("CN=ops");
    Certificates tls = ca.certificatesOfHost("shop_desk_1.invalid");
    Endpoints plain = CommandLine.populateCommand(new Endpoints(), "--plaintext");
    Endpoints secure =
        CommandLine.populateCommand(
            new Endpoints(), "--cacert=" + ca.file, "--cert=" + ops, "--key=" + ops);
    try (TestCluster cluster = new TestCluster()) {
      var host =
          cluster
              .start(directory, 1, false, settings -> settings.authorizer(Authorizer.ALLOW_ALL))
              .host(1);
      Path hosts =
          Files.writeString(
              directory.resolve("hosts"), "127.0.0.1 shop_desk_1.invalid shop_desk_2.invalid\n");
      System.setProperty("jdk.net.hosts.file", hosts.toString());
      assertThat(inspect(plain, host.server, "shop_desk_1.invalid").getId()).isEqualTo(1);
      assertThatThrownBy(() -> inspect(plain, host.server, "shop_desk_3.invalid"))
          .hasMessageContaining("UNAVAILABLE: Unable to resolve host shop_desk_3.invalid");

      try (RemoteServer server =
          host.builder()
              .authorizer(Authorizer.ALLOW_ALL)
              .tls(tls.keyManager(), tls.trustManager())
              .start()) {
        assertThat(inspect(secure, server, "shop_desk_1.invalid").getId()).isEqualTo(1);
        assertThatThrownBy(() -> inspect(secure, server, "shop_desk_2.invalid"))
            .hasStackTraceContaining("no subject alternative name matches shop_desk_2.invalid");
      }
    } finally {
      System.clearProperty("jdk.net.hosts.file");
      plain.close();
      secure.close();
    }
  }

  private static HostReport inspect(Endpoints endpoints, RemoteServer server, String name)
      throws Exception {
    return endpoints
        .stub(server.address().replace("127.0.0.1", name))
        .inspect(Target.getDefaultInstance())
        .get();
  }
}
