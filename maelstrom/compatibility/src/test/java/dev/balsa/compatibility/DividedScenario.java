// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.Amount;
import dev.balsa.compatibility.programs.DividedServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Two members of {@code balsa-server} with a shard on the heap and a durable one. Each round
 * divides both: it copies them from a backup, and then the source and the copy each drop the part
 * of the total that the other keeps. The backups are stored too.
 */
final class DividedScenario implements Scenario {
  private static final List<Long> SOURCES = List.of(1L, 2L);

  /** What each source starts with. */
  private static final long TOTAL = 100;

  /** What each copy keeps, and its source drops. */
  private static final long PART = 30;

  private final int level;
  private final Path home;
  private final List<ServiceMember> members;
  private final ServiceMember first;
  private final Answers answers;

  DividedScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.level = release.liftedLevel();
    this.home = home;
    members = ServiceMember.cluster(home, addresses);
    first = members.get(0);
    answers = new Answers(home.resolve("answers.txt"));
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    startAll(writer);
    if (round == 1) {
      members.forEach(member -> ShardService.await(member, "level", "" + level));
      for (long source : SOURCES) {
        assertThat(first.call("create " + source)).isEqualTo("" + source);
        add(source, "before-division", TOTAL, TOTAL);
      }
    }
    ShardService.order(first, "backup " + backupOf(round));
    long before = TOTAL - PART * (round - 1);
    for (long source : SOURCES) {
      long copy = copyOf(source, round);
      copy(copy, source, round);
      add(copy, "keep-" + round, PART - before, PART);
      add(source, "keep-" + round, -PART, before - PART);
    }
    answers.record(first, "shards", "\\[(\\d READY on \\[1, 2](, )?){" + (2 + 2 * round) + "}]");
    close();
  }

  /** The copy must answer a retry with the source's answer. */
  private void copy(long copy, long source, int round) {
    // A repeated request answers false, so the state shows whether the copy was made.
    first.call(copyRequest(copy, source, round));
    String retry = "add-once %s before-division " + TOTAL;
    answers.record(first, retry.formatted(copy), answers.get(retry.formatted(source)));
  }

  private void add(long shard, String key, long amount, long total) {
    answers.record(first, "add-once " + shard + " " + key + " " + amount, total + " at \\d+");
    answers.record(members.get(1), "read " + shard, Amount.of(total).describe());
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    startAll(reader);
    for (long source : SOURCES) {
      assertThat(first.call(copyRequest(copyOf(source, round), source, round)))
          .as("whether a repeated division copies shard %s again", source)
          .isEqualTo("false");
    }
    members.forEach(answers::verify);
  }

  /** The working tree makes a further copy from the release's backup. */
  @Override
  public void finishUpgrade() {
    for (long source : SOURCES) {
      long copy = copyOf(source, 2);
      copy(copy, source, 1);
      assertThat(members.get(1).call("read " + copy)).isEqualTo(Amount.of(TOTAL).describe());
    }
  }

  /** A copy has its source's parity, and so the same kind of machine. */
  private static long copyOf(long source, int round) {
    return source + 2L * round;
  }

  private String copyRequest(long copy, long source, int round) {
    return "copy " + copy + " " + source + " " + backupOf(round);
  }

  private Path backupOf(int round) {
    return home.resolve("before-division-" + round + ".tar.gz");
  }

  private void startAll(Build build) throws IOException {
    close();
    for (ServiceMember member : members) {
      member.start(
          build,
          DividedServer.class,
          () -> build.serverProgram(DividedServer.class),
          member.arguments());
    }
    members.forEach(member -> ShardService.await(member, "ready", "true"));
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
