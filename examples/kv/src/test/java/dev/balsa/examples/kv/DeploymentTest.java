// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.jna.NativeLong;
import dev.balsa.examples.kv.server.MemberConfig;
import dev.balsa.examples.kv.tls.Members;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The readiness notification, and the files that the archive ships in {@code deploy}. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DeploymentTest {
  private static final Path DEPLOY = Path.of("../distribution/src/deploy").toAbsolutePath();

  @TempDir private Path home;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @EnabledOnOs(OS.LINUX)
  void readinessReachesPathAndAbstractSockets(boolean isAbstract) throws IOException {
    String name = isAbstract ? "@" + UUID.randomUUID() : home.resolve("notify").toString();
    assertThatThrownBy(() -> SystemdNotifier.send(name, "READY=1"))
        .hasMessageContaining("sendto failed");
    byte[] address = SystemdNotifier.address(name);
    assertThat(address[2]).isEqualTo((byte) (isAbstract ? 0 : '/'));
    int socket =
        SystemdNotifier.call("socket", SystemdNotifier.AF_UNIX, SystemdNotifier.SOCK_DGRAM, 0);
    try {
      SystemdNotifier.call("bind", socket, address, address.length);
      SystemdNotifier.notifyReady(name, home);
      byte[] buffer = new byte[64];
      int length = SystemdNotifier.call("recv", socket, buffer, new NativeLong(buffer.length), 0);
      assertThat(new String(buffer, 0, length, UTF_8)).isEqualTo("READY=1");
    } finally {
      SystemdNotifier.call("close", socket);
    }
  }

  @Test
  void theManifestsFlagsConfigureAMemberOfThree() throws IOException {
    MemberConfig config =
        Members.configure(
            Files.readAllLines(DEPLOY.resolve("kubernetes.yaml")).stream()
                .map(String::strip)
                .filter(line -> line.startsWith("- --"))
                .map(
                    line ->
                        line.substring(2)
                            .replace("$(POD)", "balsa-kv-1")
                            .replace("$(NAMESPACE)", "n"))
                .toArray(String[]::new));
    assertThat(config.cluster().peerUrls()).hasSize(3);
    assertThat(config.cluster().self()).isEqualTo("balsa-kv-1");
    for (String host : List.of("balsa-kv-client:2379", "balsa-kv-1.balsa-kv.n.svc:2379")) {
      assertThat(config.options().http().listsHost(host)).as(host).isTrue();
    }
  }
}
