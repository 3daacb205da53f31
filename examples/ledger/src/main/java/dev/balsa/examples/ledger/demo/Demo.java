// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger.demo;

import static dev.balsa.examples.ledger.demo.Client.ANY;
import static dev.balsa.examples.ledger.demo.Processes.IDS;
import static dev.balsa.examples.ledger.demo.Processes.JOINER;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.NullMarked;

/**
 * Makes deposits while it kills and restarts members and moves a shard, then checks every replica.
 */
@NullMarked
public final class Demo {
  /** So short that the log no longer holds what a killed member has missed. */
  private static final int LOG_ENTRIES = 20;

  private static final int DELETED_SHARD = 9;
  private static final int MOVED_SHARD = 2;
  private static final int SOURCE = 1;

  private final long started = System.nanoTime();
  private final Processes members;
  private final Client client;
  private final Tellers tellers;

  private Demo(Processes members) {
    this.members = members;
    this.client = new Client(members);
    this.tellers = new Tellers(client);
  }

  /** Exits with 0 if every check passes, and otherwise with 1. */
  public static void main(String[] args) throws IOException {
    Processes members = new Processes("--log-entries=" + LOG_ENTRIES, "--interest-millis=250");
    Runtime.getRuntime().addShutdownHook(new Thread(members::close));
    try {
      new Demo(members).run();
      System.exit(0);
    } catch (Exception e) {
      if (!members.isClosed()) {
        Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
        System.err.println(members.logs() + "FAILED: " + cause);
        System.exit(1);
      }
    }
  }

  private void run() throws Exception {
    say("starting three members in %s", members.directory);
    for (int id : IDS) {
      members.start(id);
    }
    for (int id : IDS) {
      await("member " + id + " to start", () -> members.isServing(id));
      say("member %s serves http://127.0.0.1:%s", id, members.httpPort(id));
    }
    for (int shard : List.of(1, 2, DELETED_SHARD)) {
      client.send(ANY, "PUT", "/shards/" + shard, 200);
    }
    say("created shards 1, 2 and %s; making deposits and transfers", DELETED_SHARD);
    tellers.shards.addAll(List.of(1, 2));
    tellers.start();
    client.post(
        "/shards/" + DELETED_SHARD + "/deposits", "1", "{\"account\":\"eve\",\"amount\":1}");
    awaitDeposits(LOG_ENTRIES);

    for (int id : IDS) {
      killAndRestart(id);
    }
    moveShard();
    tellers.stop();
    say(
        "made %s deposits and %s transfers, with %s retries, %s redirects and %s deliberate repeats",
        tellers.deposits, tellers.transfers, client.retries, client.redirects, tellers.repeats);
    for (int id : IDS) {
      verify(id);
    }
    verify(JOINER);
    say("OK: every balance is right on every member");
  }

  private void killAndRestart(int id) throws Exception {
    members.kill(id);
    say("killed member %s with SIGKILL", id);
    if (id == 1) {
      client.send(ANY, "PUT", "/shards/3", 200);
      tellers.shards.add(3);
      say("created shard 3 without it");
    } else if (id == 2) {
      client.send(ANY, "DELETE", "/shards/" + DELETED_SHARD, 200);
      say("deleted shard %s without it", DELETED_SHARD);
    }
    awaitDeposits(3 * LOG_ENTRIES);
    members.start(id);
    await("member " + id + " to restart", () -> members.isServing(id));
    for (int shard : tellers.shards) {
      client.get(
          id, "/shards/" + shard); // linearizable, so it waits until the member has caught up
    }
    long bytes = metric(id, "balsa_checkpoint_bytes_received_total");
    require(bytes > 0, "member " + id + " caught up without a checkpoint");
    say("restarted member %s; it caught up from checkpoints of %s bytes", id, bytes);
  }

  private void moveShard() throws Exception {
    client.put("/members/" + JOINER, "{\"address\":\"" + members.peerAddress(JOINER) + "\"}");
    members.start(JOINER);
    await("member " + JOINER + " to join", () -> members.isServing(JOINER));
    say("member %s has joined", JOINER);
    JsonNode placement =
        client.post(
            "/shards/" + MOVED_SHARD + "/move",
            "move",
            "{\"from\":%s,\"to\":%s}".formatted(SOURCE, JOINER));
    say(
        "moved shard %s from member %s to member %s under load; it is on %s",
        MOVED_SHARD, SOURCE, JOINER, placement.path("replicas"));
    awaitDeposits(LOG_ENTRIES);
  }

  private Path files(int id, int shard) {
    return members.data(id).resolve("shards").resolve("group-" + shard);
  }

  private void verifyAbsent(int id, int shard, int status) throws Exception {
    client.send(id, "GET", "/shards/" + shard, status);
    await("member " + id + " to delete shard " + shard, () -> !Files.exists(files(id, shard)));
  }

  private void verify(int id) throws Exception {
    StringBuilder totals = new StringBuilder();
    for (int shard : tellers.shards) {
      if (id == (shard == MOVED_SHARD ? SOURCE : JOINER)) {
        verifyAbsent(id, shard, 307);
        continue;
      }
      String where = "member " + id + ", shard " + shard;
      long total = 0;
      for (String account : Tellers.ACCOUNTS) {
        JsonNode found = client.get(id, "/shards/" + shard + "/accounts/" + account);
        requireEqual(
            where + ", " + account, found.path("balance"), tellers.balance(shard, account));
        total += tellers.balance(shard, account);
      }
      JsonNode summary = client.get(id, "/shards/" + shard);
      long periods = summary.path("lastPeriod").asLong();
      requireEqual(where + ", total", summary.path("total"), total);
      requireEqual(where + ", interest periods", summary.path("periodsAccrued"), periods);
      require(periods > 0, where + " has accrued no interest");
      require(Files.exists(files(id, shard)), where + " is not in " + files(id, shard));
      totals.append(" %s=%s".formatted(shard, total));
    }
    verifyAbsent(id, DELETED_SHARD, 410);
    say("member %s has the right totals:%s; shard %s is gone", id, totals, DELETED_SHARD);
  }

  private long metric(int id, String name) throws IOException, InterruptedException {
    return client
        .send(id, "GET", "/metrics", 200)
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length())))
        .sum();
  }

  /** Waits until each shard has received this many more. */
  private void awaitDeposits(int count) throws Exception {
    List<Integer> shards = List.copyOf(tellers.shards);
    long[] before = shards.stream().mapToLong(shard -> tellers.depositsTo(shard).get()).toArray();
    for (int i = 0; i < before.length; i++) {
      int shard = shards.get(i);
      long goal = before[i] + count;
      await("deposits to shard " + shard, () -> tellers.depositsTo(shard).get() >= goal);
    }
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
    while (!condition.call()) {
      tellers.check();
      require(deadline - System.nanoTime() > 0, "waited 2 minutes for " + what);
      Thread.sleep(20);
    }
  }

  private static void requireEqual(String what, JsonNode found, long expected) {
    require(found.asLong(-1) == expected, what + ": expected " + expected + ", but found " + found);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation would be a further dependency
  private void say(String format, Object... values) {
    System.out.printf(
        "%5.1f s  %s%n", (System.nanoTime() - started) / 1e9, format.formatted(values));
  }
}
