// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Stock etcdctl: leases, watches, locks and elections. */
@Tag("e2e")
@Timeout(300)
@ExtendWith(SharedCluster.class)
class EtcdctlStreamsTest {
  private static Cluster cluster;

  @BeforeAll
  static void useCluster(Cluster shared) {
    Shell.require("etcdctl", "etcd-client");
    cluster = shared;
  }

  private static String at(int member) {
    return cluster.member(member).endpoint();
  }

  private static Shell.Output etcdctl(int member, String... words) {
    return Shell.etcdctl(at(member), words);
  }

  private static String grant(int member, int ttl) {
    Matcher granted =
        Pattern.compile("lease ([0-9a-f]{16}) granted with TTL\\(" + ttl + "s\\)\n")
            .matcher(etcdctl(member, "lease", "grant", "" + ttl).succeeds().out());
    assertThat(granted.matches()).isTrue();
    return granted.group(1);
  }

  private static long put(String key, String value) {
    String fields = etcdctl(1, "put", key, value, "-w", "fields").succeeds().out();
    return fields
        .lines()
        .filter(line -> line.startsWith("\"Revision\" : "))
        .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void leases() {
    String lease = grant(1, 60);
    etcdctl(2, "put", "leased/b", "1", "--lease=" + lease).succeeds();
    etcdctl(3, "put", "leased/a", "1", "--lease=" + lease).succeeds();
    assertThat(etcdctl(2, "lease", "timetolive", lease, "--keys").succeeds().out())
        .matches(
            "lease "
                + lease
                + " granted with TTL\\(60s\\), remaining\\(5[0-9]s\\),"
                + " attached keys\\(\\[leased/a leased/b]\\)\n");
    for (int member = 1; member <= 3; member++) {
      assertThat(etcdctl(member, "lease", "list").succeeds().out())
          .startsWith("found ")
          .contains("\n" + lease + "\n");
      assertThat(etcdctl(member, "lease", "keep-alive", "--once", lease).succeeds().out())
          .isEqualTo("lease " + lease + " keepalived with TTL(60)\n");
    }
    assertThat(etcdctl(3, "lease", "revoke", lease).succeeds().out())
        .isEqualTo("lease " + lease + " revoked\n");
    assertThat(etcdctl(1, "get", "--prefix", "leased/").succeeds().out()).isEmpty();
    assertThat(etcdctl(1, "lease", "timetolive", lease).succeeds().out())
        .isEqualTo("lease " + lease + " already expired\n");
    assertThat(etcdctl(2, "lease", "revoke", lease).fails(1).err())
        .contains("etcdserver: requested lease not found");
  }

  @Test
  void aLeaseLivesWhileItIsKeptAliveAndThenExpires() {
    String lease = grant(2, 2);
    etcdctl(1, "put", "alive", "1", "--lease=" + lease).succeeds();
    try (Running keepAlive = Running.etcdctl(at(3), "lease", "keep-alive", lease)) {
      // One a second or so: longer than the lease would last by itself.
      keepAlive.await(lines -> lines.size() >= 5);
      assertThat(etcdctl(1, "get", "alive", "--print-value-only").out()).isEqualTo("1\n");
    }
    await(
        "the key goes with its lease", () -> etcdctl(2, "get", "alive").succeeds().out().isEmpty());
  }

  @Test
  void watches() {
    long first = put("watched/a", "1");
    try (Running all = Running.etcdctl(at(2), "watch", "--prefix", "--prev-kv", "watched/");
        Running past =
            Running.etcdctl(at(3), "watch", "watched/a", "--rev", Long.toString(first))) {
      past.await(lines -> lines.equals(List.of("PUT", "watched/a", "1")));
      // The first watch says nothing when it begins; it has begun when it has heard of this.
      await(
          "a watch that hears",
          () -> {
            put("watched/begin", "x");
            return all.lines().size() > 0;
          });
      put("watched/a", "2");
      etcdctl(3, "del", "watched/a").succeeds();
      all.await(
          lines ->
              endsWith(
                  lines,
                  "PUT",
                  "watched/a",
                  "1",
                  "watched/a",
                  "2",
                  "DELETE",
                  "watched/a",
                  "2",
                  "watched/a",
                  ""));
      past.await(lines -> endsWith(lines, "PUT", "watched/a", "2", "DELETE", "watched/a", ""));
    }
  }

  private static boolean endsWith(List<String> lines, String... end) {
    return lines.size() >= end.length
        && lines.subList(lines.size() - end.length, lines.size()).equals(List.of(end));
  }

  @Test
  void aWatchOfWhatWasCompactedEnds() {
    long old = put("gone", "1");
    long now = put("gone", "2");
    etcdctl(1, "compaction", Long.toString(now)).succeeds();
    etcdctl(2, "get", "gone").succeeds();
    assertThat(etcdctl(2, "watch", "gone", "--rev", Long.toString(old)).fails(5).err())
        .contains("watch was canceled (etcdserver: mvcc: required revision has been compacted)");
  }

  @Test
  void locks() {
    try (Running holder = Running.etcdctl(at(1), "lock", "mutex")) {
      String held = holder.await(lines -> !lines.isEmpty()).get(0);
      assertThat(held).matches("mutex/[0-9a-f]{1,16}");
      try (Running waiter = Running.etcdctl(at(2), "lock", "mutex", "echo", "it is mine")) {
        await(
            "somebody waits",
            () -> etcdctl(3, "get", "--prefix", "mutex/", "--keys-only").out().lines().count() > 3);
        assertThat(waiter.lines()).isEmpty();
        holder.interrupt();
        assertThat(waiter.awaitEnd()).isZero();
        assertThat(waiter.lines()).containsExactly("it is mine");
      }
    }
    assertThat(etcdctl(3, "get", "--prefix", "mutex/").out()).isEmpty();
  }

  @Test
  void elections() {
    try (Running first = Running.etcdctl(at(1), "elect", "house", "one")) {
      first.await(lines -> lines.size() == 2 && lines.get(1).equals("one"));
      try (Running second = Running.etcdctl(at(2), "elect", "house", "two");
          Running listener = Running.etcdctl(at(3), "elect", "-l", "house")) {
        listener.await(lines -> endsWith(lines, "one"));
        assertThat(second.lines()).isEmpty();
        first.interrupt();
        second.await(lines -> endsWith(lines, "two"));
        listener.await(lines -> endsWith(lines, "two"));
        second.interrupt();
      }
    }
  }
}
