// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE;

import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.launcher.Member;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.examples.kv.proto.StatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster of real processes on free ports of loopback, with its data below {@code target}.
 * Closing it ends every process, whatever happened, and removes the data; the logs stay for whoever
 * asks why a test failed.
 */
public final class Cluster extends LocalCluster {

  private final Path home;

  private Cluster(String name, int size, List<String> program, List<String> flags, Path home) {
    super(
        program,
        Stream.concat(flags.stream(), Stream.of("--initial-cluster-token=" + name)).toList(),
        IntStream.rangeClosed(1, size).mapToObj(number -> "member-" + number).toList(),
        home,
        home);
    this.home = home;
  }

  /**
   * The member's program: the packaged one, or, to see whether the tests ask for no more than etcd
   * gives, the command named by the system property {@code balsa.e2e.member}.
   */
  static List<String> program() {
    String other = System.getProperty("balsa.e2e.member");
    if (other != null) {
      return List.of(other.split(" "));
    }
    return packagedProgram();
  }

  private static List<String> packagedProgram() {
    return List.of(Project.root().resolve("examples/kv/src/test/bin/member").toString());
  }

  /** Runs the program with these words, and waits for its end. */
  static Shell.Output command(String... words) {
    return Shell.run(Stream.concat(program().stream(), Stream.of(words)).toArray(String[]::new));
  }

  /** One more machine, on which no member runs yet. */
  public MemberProcess another() {
    return add("member-" + (members().size() + 1));
  }

  /** A cluster none of whose members runs yet. */
  static Cluster of(String name, int size) {
    return new Cluster(name, size, program(), List.of(), newHome(name));
  }

  /** A cluster that serves. */
  static Cluster start(String name, int size) {
    return start(name, size, program(), List.of());
  }

  /** A cluster of members that run another program with the same flags, and more; it serves. */
  public static Cluster start(String name, int size, List<String> program, List<String> flags) {
    Cluster cluster = new Cluster(name, size, program, flags, newHome(name));
    try {
      cluster.startAll();
      cluster.awaitServing();
      // Neither etcd nor an earlier release reports this build's feature level.
      if (program.equals(packagedProgram())) {
        MemberWaits.awaitSettled(cluster.members().stream().map(MemberProcess::endpoint).toList());
      }
    } catch (Throwable failure) {
      cluster.close();
      throw failure;
    }
    return cluster;
  }

  private static Path newHome(String name) {
    try {
      Path base = Files.createDirectories(Path.of("target", "e2e").toAbsolutePath());
      return Files.createTempDirectory(base, name + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Path home() {
    return home;
  }

  /** A client of this member alone. Lives as long as the cluster. */
  Client client(int number) {
    return client(member(number));
  }

  /** One for each member, in their order. */
  List<Client> clients() {
    return members().stream().map(this::client).toList();
  }

  public Client client(MemberProcess member) {
    return new Client(member.channel());
  }

  /** As {@code etcdctl --endpoints} takes them. */
  String endpoints() {
    return Member.endpoints(members());
  }

  void startAll() {
    members().forEach(this::start);
  }

  /** Brings back who was killed or paused. */
  void revive() {
    for (MemberProcess member : members()) {
      if (member.isAlive()) {
        member.resume();
      } else {
        start(member);
      }
    }
    awaitServing();
  }

  void awaitServing() {
    members().forEach(this::awaitServing);
  }

  /** Until a linearizable read works on this member. */
  public void awaitServing(MemberProcess member) {
    String failure = Member.awaitServing(List.of(member), DEADLINE).get(member);
    if (failure != null) {
      throw new AssertionError(
          "%s %s; %s (logs and threads are in %s); the end of its log:%n%s"
              .formatted(member.name(), failure, states(), home, member.logTail()));
    }
  }

  /** How each member stands, on one line; those that run write their threads to their logs. */
  private String states() {
    return members().stream().map(this::state).collect(Collectors.joining("; "));
  }

  private String state(MemberProcess member) {
    String last = ", and said last: " + Processes.tail(member.logFile(), 1);
    if (!member.isAlive()) {
      return member.name() + " does not run" + last;
    }
    member.signal("QUIT");
    StatusResponse status = status(member);
    String standing =
        status == null
            ? " runs but does not answer"
            : String.format(
                " runs, in term %d behind leader %x, with %d applied",
                status.getRaftTerm(), status.getLeader(), status.getRaftAppliedIndex());
    return member.name() + standing + last;
  }

  /** The member that all who answer call their leader, once there is one among those that run. */
  public MemberProcess awaitLeader() {
    return awaitLeader(DEADLINE);
  }

  public List<MemberProcess> othersThan(MemberProcess member) {
    return members().stream().filter(each -> each != member).toList();
  }

  @Override
  public void close() {
    super.close();
    members().forEach(member -> deleteTree(member.dataDirectory()));
  }

  public static void copyTree(Path from, Path to) {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
