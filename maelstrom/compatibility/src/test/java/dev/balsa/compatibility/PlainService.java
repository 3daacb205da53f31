// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.PlainHost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The members of a {@link PlainHost} cluster, and the answers that they have given. */
@NullMarked
final class PlainService implements AutoCloseable {
  /** Has a trailing zero, which a number in SQLite would lose. */
  private static final String PRICE = "1.50";

  private static final long LAST_SQL_GROUP = 3;

  final List<ServiceMember> members;
  final List<Long> groups;

  private final Answers answers;

  PlainService(Path home, List<String> addresses, List<Long> groups) throws IOException {
    this.groups = groups;
    members = ServiceMember.cluster(home, addresses);
    answers = new Answers(home.resolve("answers.txt"));
  }

  /** A process runs nine hours ahead of UTC, so that a time that is read in UTC moves. */
  void start(ServiceMember member, Build build) throws IOException {
    ServiceMember.Jvm jvm =
        () -> {
          String jars = build.classPath("jdbc", "rocksdb");
          List<String> command =
              new ArrayList<>(
                  List.of(
                      ProgramJvm.command(
                          jars, List.of(Build.testClasses()), PlainHost.class.getName())));
          command.add(1, "-Duser.timezone=Asia/Tokyo");
          return command.toArray(String[]::new);
        };
    member.start(build, PlainHost.class, jvm, member.arguments());
  }

  List<ServiceMember> running() {
    return members.stream().filter(ServiceMember::isUp).toList();
  }

  /** Sends this request for each group to each running member, until it gives this answer. */
  void awaitOnAll(String request, String answer) {
    for (long group : groups) {
      running().forEach(member -> ShardService.await(member, request + " " + group, answer));
    }
  }

  /** Makes the sale with this number, counted from 1, in each group. It must find the old row. */
  void sell(ServiceMember member, int number) {
    groups.forEach(group -> sell(member, group, number));
  }

  private void sell(ServiceMember member, long group, int number) {
    String row = PRICE + " x" + number + (group <= LAST_SQL_GROUP ? " 2024-01-02 03:04:05.0" : "");
    // Stored first, so that it is checked first. A repeated call would restore a lost command.
    answers.put("find " + group + " " + PRICE, row);
    answers.record(
        member, "sell %s sale-%s %s".formatted(group, number, PRICE), Pattern.quote(row));
  }

  /** Checks the rows and the result of a retry of each sale, and that no group is strict. */
  void verify(ServiceMember member) {
    answers.verify(member);
    groups.forEach(group -> assertThat(member.call("strict " + group)).isEqualTo("false"));
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
