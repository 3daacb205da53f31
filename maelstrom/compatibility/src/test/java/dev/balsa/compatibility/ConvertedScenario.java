// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.Amount;
import dev.balsa.compatibility.programs.ConvertedServer;
import dev.balsa.compatibility.programs.MemoryTotal;
import dev.balsa.compatibility.programs.ServerProgram;
import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.shard.Shards;
import dev.balsa.server.StoppedMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Two members of {@code balsa-server} in two zones, whose group was converted to shard 1, and which
 * then got shard 2. From before the conversion, it has two backups and a copy of one directory.
 */
final class ConvertedScenario implements Scenario {
  /** By group. The members of a created shard store no zone, because the catalog has it. */
  private static final Map<Long, String> ZONES =
      Map.of(
          Shards.CATALOG_GROUP,
          "1 in a with priority 0, 2 in b with priority 1",
          1L,
          "1 in a with priority 0, 2 in b with priority 1",
          2L,
          "1 in no zone with priority 0, 2 in no zone with priority 1");

  private static final int COMMANDS_BEFORE_CONVERSION = 3;

  private final int level;
  private final List<ServiceMember> members;
  private final ServiceMember first;
  private final Answers answers;
  private final Path home;
  private final Path earlyBackup;
  private final Path lateBackup;
  private final Path unconverted;

  ConvertedScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.level = release.liftedLevel();
    this.home = home;
    members = ServiceMember.cluster(home, addresses);
    first = members.get(0);
    answers = new Answers(home.resolve("answers.txt"));
    earlyBackup = home.resolve("early.tar.gz");
    lateBackup = home.resolve("late.tar.gz");
    unconverted = home.resolve("unconverted");
  }

  @Override
  public void fill(Build writer, int round) throws Exception {
    if (round == 1) {
      fillOneGroup(writer);
      startAll(writer, "--convert-to-shards");
      answers.verify(first);
      assertThat(first.call("create 2")).isEqualTo("2");
    } else {
      startAll(writer);
    }
    write(1, round, COMMANDS_BEFORE_CONVERSION + 2L * (round - 1));
    write(2, round, 2L * (round - 1));
    answers.record(first, "shards", "\\[1 READY on \\[1, 2], 2 READY on \\[1, 2]]");
    for (ServiceMember member : members) {
      ZONES.forEach((group, zones) -> ShardService.await(member, "zones " + group, zones));
    }
    close();
  }

  private void fillOneGroup(Build writer) throws Exception {
    for (ServiceMember member : members) {
      start(member, writer, ServerProgram.class, member.arguments());
    }
    members.forEach(member -> ShardService.await(member, "level", "" + level));
    writeBeforeConversion("before-backups");
    ShardService.order(first, "backup " + earlyBackup);
    writeBeforeConversion("between-backups");
    ShardService.order(first, "backup " + lateBackup);
    writeBeforeConversion("after-backups");
    for (ServiceMember member : members) {
      assertThat(member.call("read")).isEqualTo(Amount.of(COMMANDS_BEFORE_CONVERSION).describe());
    }
    for (ServiceMember member : members) {
      member.stop();
    }
    Shell.run("cp", "-R", first.directory().toString(), unconverted.toString()).succeeds();
  }

  /** Shard 1 must answer a retry with the group's answer. */
  private void writeBeforeConversion(String key) {
    answers.put("add-once 1 " + key, first.call("add-once " + key));
  }

  private void write(long shard, int round, long total) {
    String request = "add-once " + shard;
    answers.record(first, request + " in-snapshot-" + round, (total + 1) + " at \\d+");
    assertThat(first.call("snapshot " + shard)).containsOnlyDigits();
    answers.record(first, request + " in-log-" + round, (total + 2) + " at \\d+");
    answers.record(members.get(1), "read " + shard, Amount.of(total + 2).describe());
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    close();
    // Without a quorum, the host cannot publish its zone again, which would hide a misread one.
    startHost(first, reader);
    ZONES.forEach(
        (group, zones) ->
            assertThat(first.call("zones " + group)).as("group %s", group).isEqualTo(zones));
    startHost(members.get(1), reader);
    awaitReady();
    members.forEach(answers::verify);
    try (JsonClient withoutShard = new JsonClient(first.call("remote"))) {
      assertThat(withoutShard.call("query 0"))
          .isEqualTo("\"%s\"", COMMANDS_BEFORE_CONVERSION + 2 * round);
    }
  }

  /** A rewind accepts the early backup's {@code last-entries}, and computes the late one's. */
  @Override
  public void finishUpgrade() throws IOException {
    BackupPart late = partOf(lateBackup);
    Path output = Files.createTempDirectory(home, "rewind").resolve("rewound.tar.gz");
    StoppedMember.in(unconverted).rewind(new MemoryTotal(), earlyBackup, late.index() + 1, output);
    assertThat(partOf(output).lastEntries()).contains(":").isEqualTo(late.lastEntries());
  }

  private static BackupPart partOf(Path file) throws IOException {
    try (Backup backup = Backup.open(file)) {
      return backup.part(1);
    }
  }

  private void startAll(Build build, String... flags) throws IOException {
    close();
    for (ServiceMember member : members) {
      startHost(member, build, flags);
    }
    awaitReady();
  }

  private void awaitReady() {
    members.forEach(member -> ShardService.await(member, "ready", "true"));
  }

  private void startHost(ServiceMember member, Build build, String... flags) throws IOException {
    List<String> arguments = new ArrayList<>(member.arguments());
    String zone = member.id() == 1 ? "a" : "b";
    arguments.addAll(List.of("--zone=" + zone, "--leader-zone=b", "--remote.default-shard=1"));
    arguments.addAll(List.of(flags));
    start(member, build, ConvertedServer.class, arguments);
  }

  private static void start(
      ServiceMember member, Build build, Class<?> program, List<String> arguments)
      throws IOException {
    member.start(build, program, () -> build.serverProgram(program), arguments);
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
