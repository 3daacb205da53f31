// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.SqlServer;
import dev.balsa.raft.diagnosis.Diagnosis;
import dev.balsa.raft.diagnosis.HostReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A mixed cluster gets a command at which SQLite miscounts a deferred key's violations. ffd1af3b is
 * the last release that halts there.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DeferredKeyIT {
  private static void start(ServiceMember member, Build build) throws IOException {
    ServiceMember.Jvm jvm =
        () ->
            ProgramJvm.command(
                build.classPath("server", "jdbc"),
                List.of(Build.testClasses()),
                SqlServer.class.getName());
    member.start(build, SqlServer.class, jvm, member.arguments());
  }

  static Stream<Build> releases() {
    return Build.builtSince(8).filter(release -> release.compareTo(Build.RELEASE_FFD1AF3B) >= 0);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void newMembersRejectAndAnOldOneAgreesOrHaltsUntilItIsUpgraded(Build release, @TempDir Path home)
      throws IOException {
    List<ServiceMember> members = ServiceMember.cluster(home, 3);
    ServiceMember first = members.get(0);
    ServiceMember old = members.get(2);
    try {
      for (ServiceMember member : members) {
        start(member, member.equals(old) ? release : Build.THIS_JVM);
      }
      assertThat(first.call("INSERT INTO t VALUES (1, 1), (2, 1)")).isEqualTo("changed 2");
      ShardService.await(old, "ids", "[1, 2]");
      List<HostReport> reports = new ArrayList<>();
      for (ServiceMember member : members) {
        reports.add(HostReport.decode(Base64.getDecoder().decode(member.call("report"))));
      }
      assertThat(Diagnosis.notices(reports)).noneMatch(notice -> notice.contains("SQL engine"));

      String miscounted = "UPDATE t SET id = id WHERE id = 1";
      String rejection = first.call(miscounted);
      assertThat(rejection).contains("SQLite counts a deferred key as violated");
      if (release == Build.RELEASE_FFD1AF3B) {
        ShardService.await(old, "halted", "true");
      } else {
        assertThat(old.call(miscounted)).isEqualTo(rejection);
      }
      assertThat(first.call("INSERT INTO t VALUES (3, 1)")).isEqualTo("changed 1");

      old.kill();
      start(old, Build.THIS_JVM);
      members.forEach(member -> ShardService.await(member, "ids", "[1, 2, 3]"));
      assertThat(old.call(miscounted)).isEqualTo(rejection);
    } finally {
      members.forEach(ServiceMember::kill);
    }
  }
}
