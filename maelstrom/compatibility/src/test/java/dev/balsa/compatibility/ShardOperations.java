// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.SHARDS;
import static dev.balsa.compatibility.ShardService.await;
import static dev.balsa.compatibility.ShardService.order;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Rejections, skips, state checks, recoveries and resizes on a {@link ShardService}. Each step
 * asserts that it has had its effect.
 */
final class ShardOperations {
  private static final long HEAP = 4;

  private static final List<Long> SQL_SHARDS = List.of(1L, 2L);

  private final ShardService service;

  /** Each request whose answer is in the replicated state, and that answer. */
  private final Map<String, String> answers = new LinkedHashMap<>();

  ShardOperations(ShardService service) {
    this.service = service;
  }

  /** Each request so far whose answer is stored, and that answer. */
  Map<String, String> answers() {
    return answers;
  }

  /** Creates the shards, and waits until the preset has made them strict. */
  void create() {
    service.create();
    ServiceMember host = service.hosts.get(0);
    for (long shard : SHARDS) {
      String request = "group-settings " + shard;
      await("strict mode in shard " + shard, () -> host.call(request).contains("strict=true"));
      String schema = SQL_SHARDS.contains(shard) ? "-?\\d+, -?\\d+" : "";
      record(host, request, "recorded=true strict=true schema=\\[" + schema + "]");
    }
  }

  /** Stores each kind of rejection, and a session that rejects all callers but its owner. */
  void reject(ServiceMember host) {
    for (long shard : SHARDS) {
      record(host, send(shard, "decline"), "DECLINED: declined: at index \\d+");
      String session = host.call("open-bound " + shard + " alice");
      record(host, "send-bound " + shard + " alice " + session, "\\d+");
      record(host, "send-bound " + shard + " bob " + session, "SESSION_EXPIRED");
    }
    SQL_SHARDS.forEach(shard -> record(host, send(shard, "violate"), "CONSTRAINT_VIOLATED: .+"));
  }

  /** Halts each shard on all hosts, and skips the entry through this host. */
  void haltAndSkip(ServiceMember host) {
    for (long shard : SHARDS) {
      String request = send(shard, "fail");
      String halted = "halted " + shard;
      order(host, "begin-" + request);
      await("a halt of shard " + shard, () -> !host.call(halted).equals("0"));
      String index = host.call(halted);
      service.hosts.forEach(each -> await(each, halted, index));

      order(host, "skip " + shard + " " + index);
      service.hosts.forEach(each -> await(each, halted, "0"));
      record(host, request, "SKIPPED: .* " + index);
    }
  }

  private static String send(long shard, String counter) {

    return "send " + shard + " " + counter + " " + counter + "-" + UUID.randomUUID();
  }

  private void record(ServiceMember host, String request, String pattern) {
    String answer = host.call(request);
    assertThat(answer).as("%s: %s", host, request).matches(pattern);
    answers.put(request, answer);
  }

  /** Reads the settings and retries the commands, which must get their first answers. */
  void verify(ServiceMember host) {
    answers.forEach(
        (request, answer) ->
            assertThat(host.call(request)).as("%s: %s", host, request).isEqualTo(answer));
  }

  /**
   * Checks that the replicas of each shard are equal, and returns the hashes of the databases.
   * Those are the same on every build.
   */
  List<String> checkStates(ServiceMember host) {
    List<String> results =
        SHARDS.stream().filter(shard -> shard != HEAP).map(shard -> check(host, shard)).toList();
    assertThat(results).allMatch(result -> result.matches("EQUAL \\p{XDigit}+"));
    checkHeap(host);
    return results;
  }

  private void checkHeap(ServiceMember host) {
    assertThat(check(host, HEAP)).matches("EQUAL \\p{XDigit}+");
  }

  /** Repeats a state check until it has compared all replicas. */
  static String check(ServiceMember host, long shard) {
    return awaitNonNull(
        "a complete check of shard " + shard + " by " + host,
        () -> {
          String result = host.call("check " + shard);
          return result.startsWith("INCOMPLETE") ? null : result;
        });
  }

  /** Recovers a shard that has lost its quorum from the replica on {@code source}. */
  static void recover(ServiceMember caller, ServiceMember source, long shard) {
    String placement = "READY [" + source.id() + "]";
    // After an unknown outcome the shard may be recovered, and then refuses another plan.
    await(
        "the recovery of shard " + shard,
        () -> {
          String answer = caller.attempt("recover " + shard + " " + source.id());
          assertThat(answer).as("%s, shard %s", caller, shard).isIn("ok", null);
          return caller.call("placement " + shard).equals(placement);
        });
  }

  /** Waits until a host has reported the replica that a recovery superseded. */
  static void awaitUnexpected(ServiceMember caller, long shard, ServiceMember host) {
    String replica = "shard " + shard + " on " + host.id();
    await(replica, () -> caller.call("unexpected").contains(replica));
  }

  static void discard(ServiceMember caller, long shard, ServiceMember host) {
    awaitUnexpected(caller, shard, host);
    order(caller, "discard " + shard + " " + host.id());
  }

  /** Places a shard on these hosts, such as "1 2". */
  static void resize(ServiceMember caller, long shard, String hosts) {
    order(caller, "resize " + shard + " " + hosts);
    await(caller, "placement " + shard, "READY [" + hosts.replace(" ", ", ") + "]");
  }
}
