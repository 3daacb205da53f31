// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A replica that one build has fenced as superseded stays fenced on the other. */
@Tag("e2e")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FenceCompatibilityIT {
  private static final String FENCED = "this replica is superseded";

  private List<ServiceMember> members = List.of();

  @AfterEach
  void killMembers() {
    members.forEach(ServiceMember::kill);
  }

  static Stream<Arguments> builds() {
    return Stream.concat(
        Build.releasesSinceLevel4().map(release -> Arguments.of(release, release, Build.CURRENT)),
        Build.releasesSinceLevel4()
            .filter(Build::isCheckedInFull)
            .map(release -> Arguments.of(release, Build.CURRENT, release)));
  }

  @ParameterizedTest
  @MethodSource("builds")
  void aFenceOutlivesAChangeOfBuild(Build release, Build writer, Build reader, @TempDir Path home)
      throws IOException, InterruptedException {
    members = ServiceMember.cluster(home, 2);
    ServiceMember forced = members.get(0);
    ServiceMember leftOut = members.get(1);
    forced.start(release);
    leftOut.start(release);
    ServiceClient.create(1, members, release.featureLevel());
    // The read returns once this member knows that the founding is committed.
    leftOut.call("read 1");
    assertThat(leftOut.call("conflict 1")).isEmpty();
    leftOut.stop();
    forced.stop();

    LoadedBuild.run(reader, ServiceProgram.class, "force", forced.directory().toString());
    forced.start(reader);
    leftOut.start(writer);
    await("a fence on " + leftOut, () -> leftOut.call("conflict 1").contains(FENCED));
    leftOut.stop();
    forced.stop();

    // With no peer running, only its own directory can show the fence.
    leftOut.start(reader);
    assertThat(leftOut.call("conflict 1")).contains(FENCED);
  }
}
