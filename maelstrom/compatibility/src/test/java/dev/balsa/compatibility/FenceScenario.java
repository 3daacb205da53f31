// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.ServiceProgram;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A replica that was fenced as superseded, after its peer had forced a new cluster. */
final class FenceScenario implements Scenario {
  private static final String FENCED = "this replica is superseded";

  private final Build release;
  private final Path home;
  private final List<String> addresses;
  private List<ServiceMember> members = List.of();

  FenceScenario(Build release, Path home, List<String> addresses) {
    this.release = release;
    this.home = home;
    this.addresses = addresses;
  }

  @Override
  public void fill(Build writer, int round) throws Exception {
    if (round == 1) {
      found();
    }
    fence("round-" + round, writer, release);
  }

  /** With no peer running, only its own directory can show the fence. */
  @Override
  public void verify(Build reader, int round) throws IOException {
    useCluster("round-" + round);
    members.get(1).start(reader);
    assertThat(members.get(1).call("conflict 1")).contains(FENCED);
  }

  /** The release also recognizes a cluster that the working tree has forced. */
  @Override
  public void finishRollback() throws Exception {
    fence("round-3", release, Build.THIS_JVM);
    verify(Build.THIS_JVM, 3);
  }

  /** Leaves a healthy cluster, of which each round takes a copy. */
  private void found() throws Exception {
    useCluster("founded");
    for (ServiceMember member : members) {
      member.start(release);
    }
    ServiceClient.create(1, members, release.liftedLevel());
    // The read returns once this member knows that the founding is committed.
    members.get(1).call("read 1");
    assertThat(members.get(1).call("conflict 1")).isEmpty();
    members.get(1).stop();
    members.get(0).stop();
  }

  private void fence(String name, Build ofLeftOut, Build ofForced) throws Exception {
    Cluster.copyTree(home.resolve("founded"), home.resolve(name));
    useCluster(name);
    ServiceMember forced = members.get(0);
    ServiceMember leftOut = members.get(1);
    LoadedBuild.run(ofForced, ServiceProgram.class, "force", forced.directory().toString());
    forced.start(ofForced);
    leftOut.start(ofLeftOut);
    Waits.await("a fence on " + leftOut, () -> leftOut.call("conflict 1").contains(FENCED));
    leftOut.stop();
    forced.stop();
  }

  private void useCluster(String name) throws IOException {
    close();
    members = ServiceMember.cluster(home.resolve(name), addresses);
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
