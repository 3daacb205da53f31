// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Two members of a generated service whose code carries frozen copies of its two earlier versions,
 * made by {@code Releases.java} of ffd1af3b. The code supports version 3, and the group is at
 * version 2.
 *
 * <p>Version N multiplies each restocked quantity by N, so an answer shows which code has run.
 */
final class FrozenScenario implements Scenario {
  private final GeneratedProject project;
  private final List<ServiceMember> members;
  private final ServiceMember first;
  private final Answers answers;

  FrozenScenario(Build release, Path home, List<String> addresses) throws IOException {
    project = new GeneratedProject(release, home);
    members = ServiceMember.cluster(home, addresses);
    first = members.get(0);
    answers = new Answers(home.resolve("answers.txt"));
  }

  private void restock(String item, int expectedVersion) {
    GeneratedProject.restock(first, answers, item, expectedVersion);
  }

  private void raiseTo(int version) {
    ShardService.order(first, "raise " + version);
    members.forEach(member -> ShardService.await(member, "version", "" + version));
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    startAll(reader);
    members.forEach(answers::verify);
    members.forEach(member -> assertThat(member.call("version")).isEqualTo("2"));
  }

  /** The copy runs until the raise, and the newest code after it. */
  @Override
  public void finishUpgrade() {
    restock("before-the-raise", 2);
    raiseTo(3);
    restock("after-the-raise", 3);
    members.forEach(answers::verify);
  }

  private void startAll(Build build) throws IOException {
    close();
    project.startAll(build, members);
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
