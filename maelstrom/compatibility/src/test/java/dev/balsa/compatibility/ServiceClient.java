// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.Amount;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The only client of one {@link ServiceProgram} group. It adds 1 at a time, so it knows each
 * result, and a command that is lost or applied twice shows in the next.
 *
 * <p><b>Threads.</b> Safe for any thread.
 */
final class ServiceClient {
  private final long group;
  private final List<ServiceMember> members;
  private final Map<String, String> receiptsByKey = new HashMap<>();
  private final List<String> closedSessions = new ArrayList<>();
  private String session;
  private long sequence;
  private String lastReceipt;
  private long total;
  private int attempts;

  private ServiceClient(long group, List<ServiceMember> members) {
    this.group = group;
    this.members = members;
  }

  /** Creates the group on every member, waits for this feature level, and stores some state. */
  static ServiceClient create(long group, List<ServiceMember> members, int featureLevel) {
    members.forEach(member -> assertThat(member.call("create " + group)).isEqualTo("ok"));
    ServiceClient client = new ServiceClient(group, members);
    await(
        "feature level " + featureLevel + " in group " + group,
        () -> members.stream().allMatch(member -> client.featureLevel(member) == featureLevel));
    client.writeEveryKindOfEntry();
    return client;
  }

  /** Continues in a group whose client has gone. */
  static ServiceClient resume(long group, List<ServiceMember> members) {
    ServiceClient client = new ServiceClient(group, members);
    client.total = Long.parseLong(client.callAny("read " + group).split(" ", -1)[0]);
    return client;
  }

  long group() {
    return group;
  }

  int featureLevel(ServiceMember member) {
    return Integer.parseInt(member.call("level " + group));
  }

  /** What a read returns. */
  synchronized String expectedState() {
    return Amount.of(total).describe();
  }

  /** Replaces the session, and ends with a limit that allows no other. */
  synchronized void writeEveryKindOfEntry() {
    assertThat(callAny("max-sessions " + group + " 1000")).isEqualTo("ok");
    if (session != null) {
      assertThat(callAny("close " + group + " " + session)).isEqualTo("ok");
      closedSessions.add(session);
    }
    session = callAny("open " + group);
    assertThat(session).containsOnlyDigits().isNotIn(closedSessions);
    sequence = 0;
    assertThat(callAny("max-sessions " + group + " 1")).isEqualTo("ok");
    assertThat(callAny("add-zero " + group)).isEqualTo("ok");
    String key = "key-" + total;
    receiptsByKey.put(key, add("add-once " + group + " " + key));
    addInSession();
    addInSession();
  }

  synchronized void addInSession() {
    sequence++;
    lastReceipt = add(inSession(session, sequence));
  }

  private String add(String request) {
    String receipt = callAny(request);
    total++;
    assertThat(receipt).as(request).startsWith(total + " at ");
    return receipt;
  }

  /** Checks this member's replica: its total, and what its session table says to retries. */
  synchronized void verify(ServiceMember member) {
    answers().forEach((request, answer) -> expect(member, request, answer));
  }

  /** Requests that change nothing, and what each replica must answer. */
  synchronized Map<String, String> answers() {
    Map<String, String> answers = new LinkedHashMap<>();
    receiptsByKey.forEach((key, first) -> answers.put("add-once " + group + " " + key, first));
    answers.put(inSession(session, sequence), lastReceipt);
    answers.put(inSession(session, sequence - 1), "ALREADY_ACKNOWLEDGED");
    closedSessions.forEach(closed -> answers.put(inSession(closed, 1), "SESSION_EXPIRED"));
    answers.put("open " + group, "LIMIT_REACHED");
    answers.put("read " + group, expectedState());
    return answers;
  }

  /** Makes this member apply everything so far, and compact its log. */
  synchronized void snapshot(ServiceMember member) {
    expect(member, "read " + group, expectedState());
    expect(member, "snapshot " + group, "ok");
  }

  private String inSession(String id, long number) {
    return "add-in-session " + group + " " + id + " " + number;
  }

  private static void expect(ServiceMember member, String request, String answer) {
    assertThat(member.call(request)).as("%s: %s", member, request).isEqualTo(answer);
  }

  /** Each attempt goes to the next member, so retries cross between builds. */
  private String callAny(String request) {
    return awaitNonNull(
        "an answer to '" + request + "'",
        () -> members.get(attempts++ % members.size()).attempt(request));
  }
}
