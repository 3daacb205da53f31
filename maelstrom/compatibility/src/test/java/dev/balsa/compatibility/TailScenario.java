// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.order;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.CounterProgram;
import dev.balsa.compatibility.programs.ServiceProgram;
import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Three members whose logs end differently. Member 1 has an uncommitted command of an old term,
 * member 2 has one of the last term, and member 3 has neither. The tails add 10 and 100, so a total
 * shows which were applied.
 */
@NullMarked
final class TailScenario implements Scenario {
  /** Each of the two leaders has committed a command that adds 1. */
  private static final long ANSWERED = 2;

  private static final long NEW_TAIL = 100;
  private static final long AFTER_THE_UPGRADE = 1_000;

  private final Build release;
  private final Path home;
  private final List<String> addresses;
  private final Class<?> program;
  private final List<Long> groups;
  private List<ServiceMember> members;

  TailScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.release = release;
    this.home = home;
    this.addresses = addresses;
    boolean isTyped = StoredData.TAILS.hasTypedEntries(release);
    program = isTyped ? ServiceProgram.class : CounterProgram.class;
    groups = isTyped ? List.of(1L, 2L) : List.of(1L);
    members = ServiceMember.cluster(home.resolve("cluster"), addresses);
  }

  /** The newest tail survives if its member is needed for the election, and is dropped if not. */
  @Override
  public void verify(Build reader, int round) throws IOException {
    assertLogsEndDifferently();
    Path copy = home.resolve("copy");
    Shell.run("cp", "-R", home.resolve("cluster").toString(), copy.toString()).succeeds();
    resume(reader, 2, 3, ANSWERED + NEW_TAIL);
    members = ServiceMember.cluster(copy, addresses);
    resume(reader, 3, 2, ANSWERED);
  }

  private void resume(Build reader, int early, int late, long total) throws IOException {
    start(reader, 1, early);
    awaitTotal(total);
    submit(member(early), AFTER_THE_UPGRADE);
    awaitTotal(total + AFTER_THE_UPGRADE);
    start(reader, late);
    awaitTotal(total + AFTER_THE_UPGRADE);
    awaitLevel();
    close();
  }

  private void assertLogsEndDifferently() throws IOException {
    for (long group : groups) {
      List<String> ends = new ArrayList<>();
      for (ServiceMember member : members) {
        List<byte[]> commands = new ArrayList<>();
        new LogInspector(WalConfig.of(member.directory().resolve("log")))
            .forEachRecord(
                record -> {
                  if (record.group() == group
                      && record.kind().equals("NORMAL")
                      && record.payload().length > 0) {
                    commands.add(record.payload());
                  }
                });
        ends.add(HexFormat.of().formatHex(commands.get(commands.size() - 1)));
      }
      assertThat(ends).as("each member's last command in group %s", group).doesNotHaveDuplicates();
    }
  }

  private void submit(ServiceMember member, long amount) {
    groups.forEach(group -> order(member, "submit " + group + " " + amount));
  }

  private void awaitTotal(long total) {
    for (ServiceMember member : running()) {
      for (long group : groups) {
        await(
            "the total %s in group %s of %s".formatted(total, group, member),
            () -> member.call("read " + group).split(" ", -1)[0].equals("" + total));
      }
    }
  }

  private void awaitLevel() {
    for (ServiceMember member : members) {
      groups.forEach(
          group -> ShardService.await(member, "level " + group, "" + release.liftedLevel()));
    }
  }

  private void start(Build build, int... ids) throws IOException {
    for (int id : ids) {
      member(id).start(build, program, () -> build.program(program), member(id).arguments());
    }
  }

  private ServiceMember member(int id) {
    return members.get(id - 1);
  }

  private List<ServiceMember> running() {
    return members.stream().filter(ServiceMember::isUp).toList();
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
