// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.PowerCut.Stored.ALL;
import static dev.balsa.compatibility.PowerCut.Stored.NOTHING;
import static dev.balsa.compatibility.PowerCut.Stored.ONLY_THE_TRAILER;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.PowerCut.Stored;
import dev.balsa.raft.diagnosis.Diagnosis;
import dev.balsa.raft.diagnosis.HostReport;
import dev.balsa.raft.diagnosis.Problem;
import dev.balsa.raft.diagnosis.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A power cut reorders the last write of members of ffd1af3b, which are then upgraded or rolled
 * back. It is the last release that takes such a write for corruption.
 */
@Tag("extended")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PowerCutIT {
  private static final Build OLD = Build.RELEASE_FFD1AF3B;
  private static final Build NEW = Build.THIS_JVM;
  private static final Stored TORN = ONLY_THE_TRAILER;

  private static List<String> addresses;
  private static PowerCut inACommand;

  private List<ServiceMember> members;

  @BeforeAll
  static void recordWrites(@TempDir Path home) throws IOException {
    addresses = ServiceMember.freeAddresses(3);
    PowerCut.Recording cuts = PowerCut.record(OLD, home, addresses);
    inACommand = cuts.inACommand();
  }

  @BeforeEach
  void chooseDirectories(@TempDir Path home) throws IOException {
    members = ServiceMember.cluster(home, addresses);
  }

  @AfterEach
  void killMembers() {
    members.forEach(ServiceMember::kill);
  }

  private void cutPower(PowerCut cut, Stored... stored) throws IOException {
    for (int i = 0; i < stored.length; i++) {
      cut.leave(members.get(i), stored[i]);
    }
  }

  /** Stops all members, and starts the first ones on these builds. */
  private void restart(Build... builds) throws IOException {
    killMembers();
    for (int i = 0; i < builds.length; i++) {
      members.get(i).start(builds[i]);
    }
  }

  private void awaitOnAll(String repairs) {
    members.stream()
        .filter(ServiceMember::isUp)
        .forEach(member -> ShardService.await(member, "repairs 1", repairs));
  }

  /** Adds one command to this many, and waits until no member repairs anything. */
  private void assertServes(int commands) {
    PowerCut.assertServes(members, commands);
  }

  private static void assertKeepsTheTornWrite(ServiceMember member) throws IOException {
    try (Stream<Path> files = Files.walk(member.directory())) {
      assertThat(files.filter(file -> file.toString().endsWith(".torn"))).hasSize(1);
    }
  }

  private List<Step.Action> advice() throws IOException {
    List<HostReport> reports = new ArrayList<>();
    for (ServiceMember member : members) {
      reports.add(HostReport.decode(Base64.getDecoder().decode(member.call("report 1"))));
    }
    Problem problem = Diagnosis.of(reports, List.of()).problems().get(0);
    return Stream.concat(problem.steps().stream(), problem.alternatives().stream())
        .map(Step::action)
        .toList();
  }

  @Test
  void anOldMemberThatLacksTheWriteGrantsTheDrop() throws IOException {
    cutPower(inACommand, TORN, TORN, NOTHING);
    restart(NEW, NEW, OLD);
    assertServes(inACommand.answered());
  }

  @Test
  void anOldMemberThatHasTheWriteSuppliesIt() throws IOException {
    cutPower(inACommand, TORN, TORN, ALL);
    restart(NEW, NEW);
    awaitOnAll("[ENTRIES BLOCKED]");
    members.get(2).start(OLD);
    assertServes(inACommand.answered() + 1);
  }

  /** The old release leaves no sign that the write was the last one. */
  @Test
  void aTornWriteThatTheOldReleaseOpensFirstNeedsAnUpgradeAndARecovery() throws IOException {
    cutPower(inACommand, TORN, TORN, TORN);
    restart(NEW, NEW, OLD);
    awaitOnAll("[ENTRIES BLOCKED]");
    assertThat(advice()).containsExactly(Step.Action.UPGRADE_HOSTS);

    members.get(2).kill();
    members.get(2).start(NEW);
    awaitOnAll("[ENTRIES BLOCKED]");
    await("the advice to recover", () -> advice().equals(List.of(Step.Action.RECOVER)));
    assertThat(members.get(0).call("recover 1")).isEqualTo("ok");
    assertServes(inACommand.answered());
  }

  @Test
  void aRollbackBeforeTheDropWaitsAndOneAfterItServes() throws IOException {
    cutPower(inACommand, TORN, TORN, TORN);
    for (ServiceMember member : members) {
      member.start(Build.CURRENT);
      member.kill();
      assertKeepsTheTornWrite(member);
    }
    restart(OLD, OLD, OLD);
    awaitOnAll("[ENTRIES BLOCKED]");

    restart(Build.CURRENT, NEW, NEW);
    assertServes(inACommand.answered());

    restart(OLD, OLD, OLD);
    assertServes(inACommand.answered() + 1);
    assertKeepsTheTornWrite(members.get(0));
  }
}
