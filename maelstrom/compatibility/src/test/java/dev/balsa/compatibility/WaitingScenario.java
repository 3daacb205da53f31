// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.ServerProgram;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.Project;
import dev.balsa.examples.kv.e2e.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Two founders of {@code balsa-server} that wait for the order to found their cluster. They have
 * peer TLS, because a cluster on loopback otherwise gives itself the order.
 */
final class WaitingScenario implements Scenario {
  private static final String CERTIFICATES =
      "examples/archetype/src/main/shared/deploy/trial-certificates.sh";

  private final List<ServiceMember> members;

  /** Certificates expire, so they are not stored with the data. */
  private final Path tls = Files.createTempDirectory("balsa-waiting").resolve("tls");

  WaitingScenario(Path home, List<String> addresses) throws IOException {
    members = ServiceMember.cluster(home, addresses);
    Shell.run("bash", Project.root().resolve(CERTIFICATES).toString(), tls.toString()).succeeds();
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    verify(writer, round);
    members.forEach(ServiceMember::kill);
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    members.forEach(ServiceMember::kill);
    for (ServiceMember member : members) {
      start(member, reader);
    }
    members.forEach(member -> assertThat(member.call("waits")).as("%s", member).isEqualTo("true"));
  }

  @Override
  public void finishUpgrade() {
    foundAt(Build.THIS_JVM.featureLevel());
  }

  /** Founders of both builds get the release's level, even if the upgraded one takes the order. */
  @Override
  public void finishRollback() throws IOException {
    members.getFirst().kill();
    start(members.getFirst(), Build.THIS_JVM);
    foundAt(Build.newestRelease().featureLevel());
  }

  private void foundAt(int level) {
    assertThat(members.getFirst().call("found"))
        .as("whether the order has founded it")
        .isEqualTo("true");
    assertThat(members.getLast().call("add-once first")).startsWith("1 at ");
    members.forEach(member -> ShardService.await(member, "level", "" + level));
  }

  private void start(ServiceMember member, Build build) throws IOException {
    List<String> arguments = new ArrayList<>(member.arguments());
    arguments.add("--peer.cert-file=" + tls.resolve("member.crt"));
    arguments.add("--peer.key-file=" + tls.resolve("member.key"));
    arguments.add("--peer.ca-file=" + tls.resolve("members-ca.crt"));
    member.start(
        build, ServerProgram.class, () -> build.serverProgram(ServerProgram.class), arguments);
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
    Cluster.deleteTree(tls.getParent());
  }
}
