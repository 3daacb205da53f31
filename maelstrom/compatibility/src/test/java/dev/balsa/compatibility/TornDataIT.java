// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The directories that a power cut has left under earlier releases serve every answered command.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TornDataIT {
  /** A group with a blocked repair must wait in that state until it is recovered. */
  @ParameterizedTest
  @CsvSource({
    "RELEASE_327828EA, COMMAND,",
    "RELEASE_327828EA, COMMAND_OPENED,",
    "RELEASE_327828EA, CONFIGURATION, [STATE BLOCKED]",
    "RELEASE_327828EA, CONFIGURATION_OPENED,",
    "RELEASE_FFD1AF3B, COMMAND,",
    "RELEASE_FFD1AF3B, COMMAND_OPENED, [ENTRIES BLOCKED]",
    "RELEASE_FFD1AF3B, CONFIGURATION, [STATE BLOCKED]"
  })
  void servesByItselfOrAfterOneRecovery(
      Build release, TornData data, String blocked, @TempDir Path home) throws IOException {
    int answered = data.unpack(release, home);
    try (StoredPorts ports = new StoredPorts(release)) {
      List<ServiceMember> members = data.members(home, ports);
      try {
        for (ServiceMember member : members) {
          member.start(Build.THIS_JVM);
        }
        if (blocked != null) {
          members.forEach(member -> ShardService.await(member, "repairs 1", blocked));
          assertThat(members.get(0).call("recover 1")).isEqualTo("ok");
        }
        assertServes(members, answered);
      } finally {
        members.forEach(ServiceMember::kill);
      }
    }
    try (Stream<Path> files = Files.walk(home)) {
      assertThat(files).noneMatch(file -> file.getFileName().toString().startsWith("lost-"));
    }
  }

  /** Adds one command to this many, and waits until no member repairs anything. */
  private static void assertServes(List<ServiceMember> members, int commands) {
    String receipt = members.get(0).call("add-once 1 after-" + commands);
    assertThat(receipt).startsWith(commands + 1 + " at ");
    members.forEach(member -> assertThat(member.call("read 1")).startsWith(commands + 1 + " "));
    members.forEach(member -> ShardService.await(member, "repairs 1", "[]"));
  }
}
