// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.Amount;
import dev.balsa.compatibility.programs.ServerProgram;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Two members of {@code balsa-server}: their directories and routes, and the names of their
 * settings, metrics and labels. From level 7, also {@link ServerCalls}.
 */
final class ServerScenario implements Scenario {
  /** Only the archives of preview 14 and older list it. */
  private static final String REMOVED_METER = "balsa_sole_founder_at_risk";

  private final Build release;
  private final int level;
  private final Path home;
  private final List<ServiceMember> members;
  private final ServiceMember first;
  private final Answers answers;
  private final ServerCalls calls;

  ServerScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.release = release;
    this.level = release.featureLevel();
    this.home = home;
    members = ServiceMember.cluster(home, addresses);
    first = members.get(0);
    answers = new Answers(home.resolve("answers.txt"));
    calls = new ServerCalls(home, first, answers);
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    startAll(writer);
    calls.raiseLimit(round);
    answers.record(first, "add-once in-snapshot-" + round, (2 * round - 1) + " at \\d+");
    assertThat(first.call("snapshot")).containsOnlyDigits();
    answers.record(first, "add-once in-log-" + round, (2 * round) + " at \\d+");
    calls.fill(round);
    answers.record(members.get(1), "read", Amount.of(2L * round).describe());
    answers.put("installed", "0");
    if (round == 1) {
      Files.write(home.resolve("settings.txt"), settings());
      Files.write(
          home.resolve("metrics.txt"),
          Waits.awaitValue(this::metrics, names -> names.toString().contains("peer=")));
    }
    close();
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    close();
    List<Path> backups = level >= 7 ? calls.copyBackups() : List.of();
    startAll(reader);
    members.forEach(answers::verify);
    if (level >= 7) {
      calls.verify(backups);
    }
    assertThat(settings()).containsAll(stored("settings.txt"));
    // The meters of groups and peers are registered in the background.
    List<String> meters =
        stored("metrics.txt").stream().filter(line -> !line.contains(REMOVED_METER)).toList();
    Waits.awaitAsserted(() -> assertThat(metrics()).containsAll(meters));
    for (String route : List.of("/livez", "/readyz")) {
      Waits.awaitSuccess(() -> get(first, route), IOException.class::isInstance);
    }
  }

  /** Upgrades one member, so that both builds are needed for a commit. */
  @Override
  public void finishRollback() throws Exception {
    first.stop();
    start(first, Build.THIS_JVM);
    members.forEach(answers::verify);
  }

  private List<String> stored(String file) throws IOException {
    List<String> names = Files.readAllLines(home.resolve(file));
    assertThat(names).as(file).hasSizeGreaterThan(50);
    return names;
  }

  private List<String> settings() {
    return List.of(first.call("settings").split(" ", -1));
  }

  /**
   * Balsa's metrics on the leader and the follower, each with its type and the names of its labels.
   */
  private Set<String> metrics() throws IOException {
    Set<String> names = new TreeSet<>();
    for (ServiceMember member : members) {
      for (String line : get(member, "/metrics").lines().toList()) {
        if (line.startsWith("# TYPE balsa")) {
          names.add(line);
        } else if (line.startsWith("balsa")) {
          names.add(line.substring(0, line.lastIndexOf(' ')).replaceAll("\"[^\"]*\"", ""));
        }
      }
    }
    return names;
  }

  /** Throws unless the status reports success. */
  private static String get(ServiceMember member, String route) throws IOException {
    URI uri = URI.create("http://" + member.call("management") + route);
    try (InputStream body = uri.toURL().openStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  private void startAll(Build build) throws IOException {
    close();
    for (ServiceMember member : members) {
      start(member, build);
    }
    members.forEach(member -> ShardService.await(member, "level", "" + release.liftedLevel()));
  }

  private void start(ServiceMember member, Build build) throws IOException {
    List<String> arguments = new ArrayList<>(member.arguments());
    if (member.equals(first)) {
      arguments.addAll(calls.backupFlags());
    }
    member.start(
        build, ServerProgram.class, () -> build.serverProgram(ServerProgram.class), arguments);
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
