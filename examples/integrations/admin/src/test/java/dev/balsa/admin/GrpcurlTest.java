// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.TestCluster;
import java.io.File;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real grpcurl, from PATH or GRPCURL, with only the schema that balsa-remote publishes. */
@Timeout(120)
@Tag("slow")
class GrpcurlTest {
  @TempDir Path directory;
  private final List<String> command = new ArrayList<>();
  private String address;

  @Test
  void callsTheServerOverMutualTls() throws Exception {
    Optional<String> program =
        Optional.ofNullable(System.getenv("GRPCURL"))
            .or(
                () ->
                    Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                        .map(folder -> Path.of(folder, "grpcurl"))
                        .filter(Files::isExecutable)
                        .map(Path::toString)
                        .findFirst());
    assumeTrue(program.isPresent(), "grpcurl is not installed");
    try (InputStream schema = RemoteServer.class.getResourceAsStream("/balsa_remote.proto")) {
      Files.copy(schema, directory.resolve("balsa_remote.proto"));
    }
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    Path pem = ca.pem("CN=alice");
    command.addAll(
        List.of(
            program.get(),
            "-max-time=60",
            "-v",
            "-proto=balsa_remote.proto",
            "-cacert=" + ca.file,
            "-cert=" + pem,
            "-key=" + pem));
    try (TestCluster cluster = new TestCluster()) {
      cluster.start(
          directory,
          1,
          false,
          server ->
              server
                  .tls(tls.keyManager(), tls.trustManager())
                  .authorizer((caller, action, group) -> action != Action.ADMINISTER));
      address = cluster.host(1).address;
      String addFive = "{'command': 'AAAAAAAAAAU=', 'key': 'order-17'}";
      assertThat(call(true, "Data/Call", addFive)).contains("'value': 'AAAAAAAAAAU='");
      assertThat(call(true, "Data/Call", addFive)).contains("'duplicate': true");
      assertThat(
              call(
                  true,
                  "Data/Pipeline",
                  "{'requests': [{'query': 'AAAABXRvdGFs'}, {'command': ''}]}"))
          .contains("'value': 'AAAAAAAAAAU='", "'outcome': 'REFUSED'");
      assertThat(call(true, "Admin/Inspect", "{}")).contains("'leader': '1'");
      assertThat(call(false, "Admin/Remove", "{'member': 1}"))
          .contains("PermissionDenied", "balsa-outcome: refused");
    }
  }

  private String call(boolean succeeds, String method, String json) throws Exception {
    List<String> line = new ArrayList<>(command);
    line.addAll(List.of("-d", json.replace('\'', '"'), address, "balsa.remote.v1." + method));
    Process process =
        new ProcessBuilder(line).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor() == 0).as(output).isEqualTo(succeeds);
    return output.replace('"', '\'');
  }
}
