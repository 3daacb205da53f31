// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each build opens the other's typed entries, session tables, checkpoint markers, tombstones and
 * exported log. The member is a sole voter, so no peer can supply what it fails to read.
 */
@Tag("e2e")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ServiceDataCompatibilityIT {
  private final TreeSet<Long> deleted = new TreeSet<>();
  @TempDir private Path home;
  private ServiceMember member;
  private ServiceClient inMemory;
  private ServiceClient durable;

  @BeforeEach
  void chooseAddress() throws IOException {
    member = ServiceMember.cluster(home, 1).get(0);
  }

  @AfterEach
  void killMember() {
    member.kill();
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_1)
  void eachBuildOpensWhatTheOtherStored(Build release) throws IOException {
    member.start(release);
    inMemory = ServiceClient.create(1, List.of(member), release.featureLevel());
    durable = ServiceClient.create(2, List.of(member), release.featureLevel());
    ServiceClient.create(4, List.of(member), release.featureLevel());
    ServiceClient.create(6, List.of(member), release.featureLevel());

    fillAndDelete(4);
    reopen(release, Build.CURRENT, "[1, 2, 6]");
    assertThat(durable.featureLevel(member)).isEqualTo(release.featureLevel());

    if (release.isCheckedInFull()) {
      fillAndDelete(6);
      reopen(Build.CURRENT, release, "[1, 2]");
    }
  }

  /** Stores every kind of entry twice: in a snapshot or database, and in the log after it. */
  private void fillAndDelete(long group) {
    for (ServiceClient client : List.of(inMemory, durable)) {
      client.writeEveryKindOfEntry();
      client.snapshot(member);
      client.writeEveryKindOfEntry();
    }
    assertThat(member.call("delete " + group)).isEqualTo("ok");
    deleted.add(group);
  }

  private void reopen(Build writer, Build reader, String groups) throws IOException {
    member.kill();
    String file = home.resolve("exported-by-" + writer).toString();
    run(writer, "export", member.directory().toString(), file);
    assertThat(run(reader, "restore", file, "" + inMemory.group()))
        .as("log exported by %s", writer)
        .isEqualTo(groups + " " + inMemory.expectedState());

    member.start(reader);
    inMemory.verify(member);
    durable.verify(member);
    assertThat(member.call("groups")).isEqualTo(groups + " deleted " + deleted);
    deleted.forEach(group -> assertThat(member.call("create " + group)).isEqualTo("deleted"));
  }

  private static String run(Build build, String... arguments) {
    return LoadedBuild.run(build, ServiceProgram.class, arguments).stripTrailing();
  }
}
