// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.ServiceProgram;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Typed entries, session tables, checkpoint markers, tombstones and an exported log. The member is
 * a sole voter, so no peer can supply what it fails to read.
 */
final class ServiceScenario implements Scenario {
  private static final long IN_MEMORY = 1;
  private static final long DURABLE = 2;

  private final int level;
  private final Path home;
  private final ServiceMember member;
  private final Answers answers;

  ServiceScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.level = release.featureLevel();
    this.home = home;
    member = ServiceMember.cluster(home, addresses).get(0);
    answers = new Answers(home.resolve("answers.txt"));
  }

  /** Stores every kind of entry twice: in a snapshot or database, and in the log after it. */
  @Override
  public void fill(Build writer, int round) throws IOException {
    member.kill();
    member.start(writer);
    for (long group : List.of(IN_MEMORY, DURABLE)) {
      ServiceClient client =
          round == 1 ? create(group) : ServiceClient.resume(group, List.of(member));
      client.writeEveryKindOfEntry();
      client.snapshot(member);
      client.writeEveryKindOfEntry();
      client.answers().forEach(answers::put);
      answers.put("level " + group, "" + level);
    }
    if (round == 1) {
      create(4);
      create(6);
    }
    long deleted = round == 1 ? 4 : 6;
    assertThat(member.call("delete " + deleted)).isEqualTo("ok");
    answers.put("create " + deleted, "deleted");
    answers.put("groups", groups(round) + " deleted " + (round == 1 ? "[4]" : "[4, 6]"));
    member.kill();
    run(writer, "export", member.directory().toString(), exported(round));
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    assertThat(run(reader, "restore", exported(round), "" + IN_MEMORY))
        .as("the exported log on %s", reader)
        .isEqualTo(groups(round) + " " + answers.get("read " + IN_MEMORY));
    member.start(reader);
    answers.verify(member);
  }

  @Override
  public void close() {
    member.kill();
  }

  private ServiceClient create(long group) {
    return ServiceClient.create(group, List.of(member), level);
  }

  private static String groups(int round) {
    return round == 1 ? "[1, 2, 6]" : "[1, 2]";
  }

  private String exported(int round) {
    return home.resolve("exported-" + round).toString();
  }

  private static String run(Build build, String... arguments) {
    return LoadedBuild.run(build, ServiceProgram.class, arguments).stripTrailing();
  }
}
