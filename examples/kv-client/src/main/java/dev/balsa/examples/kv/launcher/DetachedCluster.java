// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import dev.balsa.examples.kv.probe.Probe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The verbs of {@code balsa-cluster}. All state is in one directory: {@code cluster} (the
 * settings), and for each member {@code member-N/}, {@code member-N.log} and {@code member-N.pid}.
 * Scripts parse the output, so its lines must not change. A verb that returns false has reported
 * its failure.
 *
 * <p><b>Threads.</b> The main thread runs one verb, and the shutdown hook calls {@link #exit}.
 */
@NullMarked
final class DetachedCluster {
  private static final Duration SERVE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(15);
  private static final String ROW = "%-3s %-10s %-24s %-8s %-11s %-6s %s%n";

  private final Path directory;
  private final String program;
  private final DirectoryLock lock;
  private volatile ClusterSettings settings;
  private volatile boolean stopOnExit;
  private boolean exiting;

  DetachedCluster(Path directory, String program, ClusterSettings settings) {
    this.directory = directory;
    this.program = program;
    this.settings = settings;
    this.lock = new DirectoryLock(directory);
  }

  static ClusterSettings requireSettings(Path directory) {
    return ClusterSettings.load(directory)
        .orElseThrow(
            () ->
                new LaunchException(
                    "no cluster in "
                        + directory
                        + "; start one with 'balsa-cluster up', or name its place with --data-dir"));
  }

  /** Reloads the settings, because the previous owner of the lock may have changed them. */
  private void lock() {
    lock.acquire();
    settings = requireSettings(directory);
  }

  private List<DetachedMember> members() {
    return settings.numbers().stream().map(number -> settings.member(number, directory)).toList();
  }

  DetachedMember member(int number) {
    if (!settings.numbers().contains(number)) {
      String numbers =
          settings.numbers().stream().map(String::valueOf).collect(Collectors.joining(" "));
      throw new LaunchException(
          "there is no member %s; %s holds members %s".formatted(number, directory, numbers));
    }
    return settings.member(number, directory);
  }

  private long runningCount() {
    return members().stream().filter(Member::isAlive).count();
  }

  /**
   * Starts the members that do not run.
   *
   * @param requested evaluated once the lock is held
   * @param foreground whether to stay until interrupted, and stop all members then
   */
  boolean up(Supplier<ClusterSettings> requested, boolean foreground) {
    lock.acquire();
    save(requested.get());
    List<DetachedMember> members = members();
    List<DetachedMember> stopped = members.stream().filter(member -> !member.isAlive()).toList();
    stopped.forEach(DetachedMember::requireFreePorts);
    // Not earlier: a command that fails must not stop a cluster that it did not start.
    stopOnExit = foreground && !stopped.isEmpty();
    stopped.forEach(this::start);
    if (!awaitServing(members, false)) {
      if (runningCount() > 0 && !stopOnExit) {
        report(
            "%s members run on; 'balsa-cluster down --data-dir %s' stops them"
                .formatted(runningCount(), directory));
      }
      return false;
    }
    lock.release();
    members.forEach(member -> printServing(member, ", log " + member.logFile()));
    printEndpoints();
    System.out.printf(
        "try:       ETCDCTL_API=3 ETCDCTL_ENDPOINTS=%s etcdctl put greeting hello%n",
        Member.endpoints(members));
    if (foreground) {
      stopOnExit = true;
      watch();
    }
    return true;
  }

  private void watch() {
    System.out.println("Ctrl-C stops all members; their data stays in " + directory);
    Set<Integer> reported = new HashSet<>();
    while (runningCount() > 0) {
      for (DetachedMember member : members()) {
        if (member.isAlive()) {
          reported.remove(member.number());
        } else if (reported.add(member.number())) {
          report(
              "member %s stopped; to start it again: balsa-cluster restart %s --data-dir %s"
                  .formatted(member.number(), member.number(), directory));
        }
      }
      Processes.sleep(500);
      // Other commands may have added or removed members.
      settings = ClusterSettings.load(directory).orElse(settings);
    }
    report("no member runs any more");
  }

  void down() {
    lock();
    stop(members());
  }

  void status(boolean heading) throws InterruptedException {
    Map<Integer, String> answers = Probe.status(reachable(0));
    if (heading) {
      System.out.printf(ROW, "N", "NAME", "ENDPOINT", "PID", "ROLE", "TERM", "REVISION");
    }
    for (DetachedMember member : members()) {
      OptionalLong pid = member.pid();
      String answer = answers.get(member.number());
      String state = pid.isEmpty() ? "stopped" : member.isPaused() ? "paused" : "unreachable";
      // The answer is "N role term revision".
      String[] fields =
          answer != null && state.equals("unreachable")
              ? answer.split(" ", -1)
              : new String[] {"", state, "-", "-"};
      System.out.printf(
          ROW,
          member.number(),
          member.name(),
          member.clientUrl(),
          pid.isPresent() ? Long.toString(pid.getAsLong()) : "-",
          fields[1],
          fields[2],
          fields[3]);
    }
  }

  boolean restart(DetachedMember member) {
    lock();
    if (!settings.numbers().contains(member.number())) {
      throw new LaunchException("member " + member.number() + " is removed");
    }
    stop(List.of(member));
    member.requireFreePorts();
    start(member);
    if (!awaitServing(List.of(member), true)) {
      return false;
    }
    printServing(member, "");
    return true;
  }

  boolean add() {
    lock();
    int number = settings.highest() + 1;
    DetachedMember member = settings.member(number, directory);
    if (Math.max(member.clientPort(), member.peerPort()) > ClusterSettings.MAX_PORT) {
      throw new LaunchException("there is no room for member " + number + " below port 65536");
    }
    member.requireFreePorts();
    Map<Integer, String> targets =
        requireReachable(0, "no member runs that could take another one");
    if (!confirmed(Probe.add(member.peerUrl(), targets))) {
      return false;
    }
    save(settings.withNextMember());
    start(member);
    if (!awaitServing(List.of(member), false)) {
      report(
          ("it is a member all the same; 'balsa-cluster restart %s' starts it again,"
                  + " 'balsa-cluster remove %s' removes it")
              .formatted(number, number));
      return false;
    }
    printServing(member, ", log " + member.logFile());
    printEndpoints();
    return true;
  }

  boolean remove(DetachedMember member) {
    lock();
    int number = member.number();
    if (!settings.numbers().contains(number)) {
      throw new LaunchException("member " + number + " is removed already");
    }
    Map<Integer, String> targets =
        requireReachable(number, "no other member runs that could remove member " + number);
    if (!confirmed(Probe.remove(member.peerUrl(), targets))) {
      return false;
    }
    save(settings.without(number));
    // A member exits by itself when it learns of its removal.
    member.pid().ifPresent(pid -> Processes.await(STOP_TIMEOUT, () -> Processes.hasEnded(pid)));
    stop(List.of(member));
    System.out.printf(
        "member %s is removed; its data stays in %s%n", number, member.dataDirectory());
    printEndpoints();
    return true;
  }

  /**
   * Runs on every exit, also on SIGINT, SIGTERM and SIGHUP, while the verb may still be running.
   */
  synchronized void exit() {
    try {
      if (stopOnExit) {
        try {
          settings = ClusterSettings.load(directory).orElse(settings);
        } catch (LaunchException corrupt) {
          report(String.valueOf(corrupt.getMessage()));
        }
        if (runningCount() > 0) {
          System.err.println("stopping");
        }
        stop(members());
      }
    } catch (LaunchException e) {
      report(String.valueOf(e.getMessage()));
    } finally {
      exiting = true;
      lock.close();
    }
  }

  private synchronized void save(ClusterSettings next) {
    if (!exiting) {
      next.save(directory);
      settings = next;
    }
  }

  /**
   * Synchronized with {@link #exit}, which would miss a member whose pid file is not written yet.
   */
  private synchronized void start(DetachedMember member) {
    if (exiting) {
      return;
    }
    // A founder always gets the founding members, also those that were removed since.
    boolean joins = member.number() > settings.founders();
    List<DetachedMember> initial =
        joins
            ? members()
            : IntStream.rangeClosed(1, settings.founders())
                .mapToObj(number -> settings.member(number, directory))
                .toList();
    member.start(program, Member.initialCluster(initial), joins, settings.flags());
  }

  private void stop(List<DetachedMember> members) {
    List<Long> pids = new ArrayList<>();
    for (DetachedMember member : members) {
      member
          .pid()
          .ifPresent(
              pid -> {
                pids.add(pid);
                member.signal(pid, "TERM");
              });
      // A paused member handles SIGTERM only after it resumes.
      if (member.isPaused()) {
        member.pid().ifPresent(pid -> member.signal(pid, "CONT"));
      }
    }
    Processes.await(STOP_TIMEOUT, () -> pids.stream().allMatch(Processes::hasEnded));
    for (DetachedMember member : members) {
      OptionalLong pid = member.pid();
      if (pid.isPresent()) {
        report(
            "member %s (pid %s) did not end within %s s; killing it"
                .formatted(member.number(), pid.getAsLong(), STOP_TIMEOUT.toSeconds()));
        member.kill(pid.getAsLong());
      }
      member.deletePidFile();
    }
  }

  private boolean awaitServing(List<DetachedMember> members, boolean explainQuorum) {
    Map<DetachedMember, String> failures = Member.awaitServing(members, SERVE_TIMEOUT);
    failures.forEach(
        (member, reason) -> {
          report("member %s at %s %s".formatted(member.number(), member.clientUrl(), reason));
          int count = settings.numbers().size();
          if (explainQuorum && runningCount() <= count / 2) {
            report(
                "%s of %s members run, and a majority is needed to serve; 'balsa-cluster up' starts them all"
                    .formatted(runningCount(), count));
          }
          String tail = Processes.tail(member.logFile(), 20).indent(4);
          report(("the end of " + member.logFile() + ":\n" + tail).stripTrailing());
        });
    return failures.isEmpty();
  }

  /** The endpoints of the members that run and are not paused, by number. */
  private Map<Integer, String> reachable(int except) {
    Map<Integer, String> targets = new TreeMap<>();
    for (DetachedMember member : members()) {
      if (member.number() != except && member.isAlive() && !member.isPaused()) {
        targets.put(member.number(), member.endpoint());
      }
    }
    return targets;
  }

  private Map<Integer, String> requireReachable(int except, String problem) {
    Map<Integer, String> targets = reachable(except);
    if (!targets.isEmpty()) {
      return targets;
    }
    String remedy = "'balsa-cluster up' starts them";
    for (DetachedMember member : members()) {
      if (member.number() != except && member.isPaused()) {
        remedy =
            "member %s is paused, and 'balsa-cluster resume %s' lets it go on"
                .formatted(member.number(), member.number());
      }
    }
    throw new LaunchException(problem + "; " + remedy);
  }

  private static boolean confirmed(@Nullable String failure) {
    if (failure != null) {
      System.err.println(failure);
    }
    return failure == null;
  }

  private static void printServing(DetachedMember member, String more) {
    System.out.printf(
        "member %s serves at %s (pid %s%s)%n",
        member.number(), member.clientUrl(), member.requirePid(), more);
  }

  private void printEndpoints() {
    System.out.println("endpoints: " + Member.endpoints(members()));
  }

  /** Silent after {@link #exit}: the verb would report the members that it has just stopped. */
  private synchronized void report(String message) {
    if (!exiting) {
      System.err.println("balsa-cluster: " + message);
    }
  }
}
