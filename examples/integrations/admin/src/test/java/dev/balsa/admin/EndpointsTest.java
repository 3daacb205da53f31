// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.ResumingServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.proto.Target;
import java.nio.file.Path;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Timeout(120)
class EndpointsTest {
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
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
}
