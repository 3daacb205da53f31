// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.Target;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What the hosts of a service report about themselves at one time. */
@NullMarked
final class Survey {
  private static final long ANSWER_SECONDS = 10;

  /** A host that answered. */
  record Host(String address, HostReport report) {}

  final Map<Long, Host> answered = new TreeMap<>();

  /** By group, then by host. */
  final Map<Long, Map<Long, GroupReport>> replicas = new TreeMap<>();

  /** The hosts of other foundings. */
  final List<Host> foreign = new ArrayList<>();

  /** The processes that answer as a member that another process is too. */
  final List<Host> twins = new ArrayList<>();

  /** Why an address gave no report. */
  private final Map<String, String> failures = new LinkedHashMap<>();

  private final Endpoints endpoints;
  private final long filter;
  private boolean hasTimedOut;

  /** The one that most of the first hosts to answer have reported, or 0. */
  private long foundingId;

  /**
   * Asks the seeds, then the other hosts that they name, about one group, or all for 0.
   *
   * @param isTolerant whether to accept seeds of two clusters, or that no host answers
   */
  Survey(Endpoints endpoints, long filter, Duration timeout, boolean isTolerant)
      throws InterruptedException {
    this.endpoints = endpoints;
    this.filter = filter;
    long start = System.nanoTime();
    // A slow machine gets the whole timeout, as long as there is no other host to go on with.
    do {
      hasTimedOut = false;
      ask(endpoints.seeds());
    } while (answered.isEmpty() && hasTimedOut && System.nanoTime() - start < timeout.toNanos());
    // Seeds of two clusters leave it open which one the operator means.
    if (!isTolerant && (answered.isEmpty() || !foreign.isEmpty())) {
      throw new AdminException(failures());
    }
    discover();
    if (isTolerant) {
      discoverFormerHosts();
    }
  }

  String failures() {
    return failures.entrySet().stream()
        .map(each -> each.getKey() + ": " + each.getValue())
        .collect(Collectors.joining("; "));
  }

  /** The endpoints that gave no report, each with the reason. */
  List<String> silentSeeds() {
    return endpoints.seeds().stream()
        .filter(failures::containsKey)
        .map(address -> address + ": " + failures.get(address))
        .toList();
  }

  /** Asks again, also if the seeds have stopped since. */
  Survey(Survey earlier) throws InterruptedException {
    this.endpoints = earlier.endpoints;
    this.filter = earlier.filter;
    this.foundingId = earlier.foundingId;
    ask(earlier.answered.values().stream().map(Host::address).toList());
    if (answered.isEmpty()) {
      throw new AdminException("no host answers any more; check that they run", false, true);
    }
    discover();
  }

  /** Repeats, because a seed with an old list of hosts can lead to one with a newer list. */
  private void discover() throws InterruptedException {
    for (int known = 0; known < answered.size(); ) {
      known = answered.size();
      askOnce(silent().stream());
    }
  }

  /** A removed host that still runs may serve an old copy. */
  private void discoverFormerHosts() throws InterruptedException {
    int current = foreign.size();
    askOnce(
        answered.values().stream()
            .map(Host::report)
            .flatMap(host -> host.getHostsList().stream())
            .filter(host -> !answered.containsKey(host.getId())));
    foreign.subList(current, foreign.size()).clear(); // another service may have the address now
  }

  private void askOnce(Stream<MemberReport> hosts) throws InterruptedException {
    ask(
        hosts
            .map(MemberReport::getClientAddress)
            .filter(address -> !failures.containsKey(address))
            .distinct()
            .toList());
  }

  private void ask(List<String> addresses) throws InterruptedException {
    Map<String, Future<HostReport>> calls = new LinkedHashMap<>();
    for (String address : addresses) {
      try {
        calls.put(
            address,
            endpoints
                .stub(address)
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                .inspect(Target.newBuilder().setGroup(filter).setDiagnosis(true).build()));
      } catch (IllegalArgumentException e) {
        if (endpoints.seeds().contains(address)) {
          throw e;
        }
        failures.put(
            address,
            "its client address is unusable ("
                + e.getMessage()
                + "); add its remote port to --endpoints");
      }
    }
    List<Host> hosts = new ArrayList<>();
    for (var call : calls.entrySet()) {
      try {
        hosts.add(new Host(call.getKey(), call.getValue().get()));
      } catch (ExecutionException e) {
        hasTimedOut |= Status.fromThrowable(e).getCode() == Status.Code.DEADLINE_EXCEEDED;
        failures.put(call.getKey(), String.valueOf(AdminException.of(e).getMessage()));
      }
    }
    if (foundingId == 0) {
      // The first endpoint may be the one host with a wrong directory.
      List<Long> ids =
          hosts.stream().map(host -> host.report().getFoundingId()).filter(id -> id != 0).toList();
      foundingId =
          ids.stream()
              .max(Comparator.comparingInt(id -> Collections.frequency(ids, id)))
              .orElse(0L);
    }
    hosts.forEach(this::add);
  }

  private void add(Host host) {
    HostReport report = host.report();
    // Host ids repeat between clusters, so a command could go to the wrong one.
    if (report.getFoundingId() != 0 && report.getFoundingId() != foundingId) {
      foreign.add(host);
      failures.put(
          host.address(),
          "it belongs to another cluster (founding id %016x, not %016x); check --endpoints and the client addresses"
              .formatted(report.getFoundingId(), foundingId));
      return;
    }
    Host other = answered.put(report.getId(), host);
    if (other != null && other.report().getProcessId() != report.getProcessId()) {
      twins.addAll(List.of(other, host));
    }
    for (GroupReport group : report.getGroupsList()) {
      replicas.computeIfAbsent(group.getId(), id -> new TreeMap<>()).put(report.getId(), group);
    }
  }

  /** The report with the newest list of hosts. */
  HostReport newest() {
    return answered.values().stream()
        .map(Host::report)
        .max(Comparator.comparingLong(HostReport::getHostsIndex))
        .orElseThrow();
  }

  List<MemberReport> silent() {
    return answered.isEmpty()
        ? List.of()
        : newest().getHostsList().stream()
            .filter(host -> !answered.containsKey(host.getId()))
            .toList();
  }

  String whySilent(MemberReport host) {
    return failures.getOrDefault(host.getClientAddress(), "add its remote port to --endpoints");
  }

  Map<Long, GroupReport> replicasOf(long group) {
    Map<Long, GroupReport> found = replicas.get(group == 0 ? newest().getMainGroup() : group);
    if (found == null) {
      throw new AdminException(
          "no host that answers runs group " + group + "; 'groups' lists those that run");
    }
    return found;
  }

  /** A report of the latest term; the leader's if it has answered. */
  GroupReport group(long group) {
    return replicasOf(group).entrySet().stream()
        .max(
            Comparator.<Map.Entry<Long, GroupReport>>comparingLong(
                    each -> each.getValue().getTerm())
                .thenComparing(each -> each.getValue().getLeader() == each.getKey())
                .thenComparingLong(each -> each.getValue().getCommit()))
        .orElseThrow()
        .getValue();
  }

  /** Whether most of the group's voters answer, and follow one leader in its latest term. */
  boolean hasLeader(long group) {
    if (!replicas.containsKey(group)) {
      return false;
    }
    GroupReport latest = group(group);
    List<MemberReport> voters =
        latest.getMembersList().stream().filter(MemberReport::getVoter).toList();
    long following =
        voters.stream()
            .map(voter -> replicasOf(group).get(voter.getId()))
            .filter(each -> each != null && each.getTerm() == latest.getTerm())
            .filter(each -> each != null && each.getLeader() != 0)
            .count();
    return following > voters.size() / 2;
  }

  Host leader(long group) {
    GroupReport report = group(group);
    Host leader = answered.get(report.getLeader());
    if (leader == null) {
      throw new AdminException(
          "group "
              + report.getId()
              + " has no leader that answers; start a majority, or add the leader to --endpoints",
          false,
          true);
    }
    return leader;
  }

  /** The hosts whose replica of the group runs, in rotation. */
  Host running(long group, int attempt) {
    List<Long> hosts =
        replicasOf(group).entrySet().stream()
            .filter(each -> each.getValue().getState().equals("RUNNING"))
            .map(Map.Entry::getKey)
            .toList();
    if (hosts.isEmpty()) {
      throw new AdminException(
          "no replica of group " + group + " runs; see 'members' and 'halted'");
    }
    return host(hosts.get(attempt % hosts.size()));
  }

  Host host(long id) {
    Host host = answered.get(id);
    if (host == null) {
      throw new AdminException("host " + id + " is unknown or does not answer; 'hosts' lists them");
    }
    return host;
  }

  /** The current hosts in rotation, with {@code avoided} last. */
  Host any(int attempt, long avoided) {
    List<Host> hosts =
        answered.values().stream()
            .sorted(
                Comparator.comparing(
                    host ->
                        host.report().getId() == avoided
                            || host.report().getHostsIndex() < newest().getHostsIndex()))
            .toList();
    return hosts.get(attempt % hosts.size());
  }
}
