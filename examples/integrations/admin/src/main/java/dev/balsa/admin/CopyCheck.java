// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.Target;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a command that is meant for a copy of a host from changing the original service. A copy
 * knows the original's addresses and has its ids, so discovery leads the tool there. Addresses
 * prove nothing, because tunnels and load balancers give one process several.
 *
 * <p>The tool refuses a change when it finds both the copy and the original. It cannot check hosts
 * that it does not reach.
 */
@NullMarked
final class CopyCheck {
  /** Short, because behind a tunnel every change waits this long for the hosts' own addresses. */
  private static final long ANSWER_SECONDS = 3;

  private static final String RUNBOOK = "docs/4-operate/runbook.md#rehearsing";

  private CopyCheck() {}

  /** Refuses if two processes answer as one member, at the endpoints or the client addresses. */
  static void requireOneProcessPerMember(Endpoints endpoints, Survey survey, long group)
      throws InterruptedException {
    Set<String> addresses = new LinkedHashSet<>();
    for (Survey.Host host : survey.answered.values()) {
      host.report().getHostsList().forEach(each -> addresses.add(each.getClientAddress()));
    }
    // The survey has already waited for these.
    survey.silent().stream().map(MemberReport::getClientAddress).forEach(addresses::remove);
    addresses.addAll(endpoints.seeds());
    survey.answered.values().forEach(host -> addresses.add(host.address()));
    if (addresses.size() == survey.answered.size()) {
      return;
    }
    Set<Long> foundings =
        survey.answered.values().stream()
            .map(host -> host.report().getFoundingId())
            .collect(Collectors.toSet());
    Map<Long, Survey.Host> members = new HashMap<>();
    for (Survey.Host host : ask(endpoints, addresses, group)) {
      HostReport report = host.report();
      if (report.getFoundingId() != 0 && !foundings.contains(report.getFoundingId())) {
        continue; // another service has this address, as seen from here
      }
      Survey.Host other = members.putIfAbsent(report.getId(), host);
      if (other != null && other.report().getProcessId() != report.getProcessId()) {
        throw new AdminException(
            "two processes answer as member %s, at %s and %s, so this command could change the wrong service; nothing was changed. Stop the one that is a copy. To rehearse, see %s"
                .formatted(report.getId(), other.address(), host.address(), RUNBOOK));
      }
    }
  }

  /** Asks all at once, so that a host which has restarted since the survey counts only once. */
  private static List<Survey.Host> ask(Endpoints endpoints, Set<String> addresses, long group)
      throws InterruptedException {
    Map<String, Future<HostReport>> calls = new LinkedHashMap<>();
    for (String address : addresses) {
      try {
        calls.put(
            address,
            endpoints
                .stub(address)
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                .inspect(Target.newBuilder().setGroup(group).build()));
      } catch (IllegalArgumentException e) {
        // The options do not allow this address, so the command is not sent there either.
      }
    }
    List<Survey.Host> answers = new ArrayList<>();
    for (var call : calls.entrySet()) {
      try {
        answers.add(new Survey.Host(call.getKey(), call.getValue().get()));
      } catch (ExecutionException e) {
        // Only a process that answers is evidence.
      }
    }
    return answers;
  }

  /**
   * Refuses a recovery if a host that its plan calls unreachable answers the tool. The plan then
   * comes from a copy or from a host that is cut off, and would supersede replicas that serve.
   */
  static void requireStopped(Calls calls, Collection<Long> unreachable)
      throws InterruptedException {
    if (running(calls.survey(), unreachable).isEmpty()) {
      return;
    }
    // A host may have stopped between the survey and the plan.
    List<Long> running = running(calls.refresh(), unreachable);
    if (!running.isEmpty()) {
      throw new AdminException(
          "the plan calls hosts %s unreachable, but they answer this tool, so nothing was changed. Restore the connections between the hosts, or stop those hosts. If --endpoints names a copy, see %s"
              .formatted(running, RUNBOOK));
    }
  }

  /** A host without a founding id is empty, and has no replica that could serve. */
  private static List<Long> running(Survey survey, Collection<Long> hosts) {
    return survey.answered.values().stream()
        .map(Survey.Host::report)
        .filter(host -> hosts.contains(host.getId()) && host.getFoundingId() != 0)
        .map(HostReport::getId)
        .toList();
  }
}
