// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.examples.locks.DivisibleLocks.Acquire;
import dev.balsa.examples.locks.DivisibleLocks.Command;
import dev.balsa.examples.locks.DivisibleLocks.Part;
import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/**
 * Queues for locks after the division. The arguments are an address, and KEY OWNER LOCK for each.
 */
class RoutingClient {
  static final long[] SHARDS = {1, 2, 3, 4}; // by part

  private static final int MAX_PAUSE_SECONDS = 3600;

  private final RemoteClient<Command, Long, String, Long> client;

  RoutingClient(RemoteClient<Command, Long, String, Long> client) {
    this.client = client;
  }

  static long shardOf(String lock) {
    return SHARDS[Part.numberOf(lock, SHARDS.length)];
  }

  long call(String key, String lock, Command command) throws Exception {
    while (true) {
      try {
        return client.proposeOnce(shardOf(lock), key, command).get().value();
      } catch (ExecutionException e) {
        if (!isTooEarly(e)) {
          throw e;
        } else if (RaftException.from(e).code().equals("frozen")) {
          key += "/divided";
        }
        awaitShardOf(lock);
      }
    }
  }

  private static boolean isTooEarly(ExecutionException e) {
    RaftException failure = RaftException.from(e);
    return failure.code().equals("frozen")
        || Set.of("UNKNOWN_SHARD", "LOST").contains(failure.reasonName());
  }

  private void awaitShardOf(String lock) throws Exception {
    for (int seconds = 0; ; seconds++) {
      try {
        client.query(shardOf(lock), lock).get();
        return;
      } catch (ExecutionException e) {
        if (!isTooEarly(e) || seconds == MAX_PAUSE_SECONDS) {
          throw e;
        }
        pause();
      }
    }
  }

  void pause() throws InterruptedException {
    Thread.sleep(1000);
  }

  public static void main(String[] args) throws Exception {
    var builder = RemoteClient.builder(args[0]).timeout(Duration.ofMinutes(5));
    builder.tls(Path.of("app.crt"), Path.of("app.key"), Path.of("members-ca.crt"));
    try (var client = builder.build(DivisibleLocks.PROTOCOL)) {
      for (int i = 1; i + 2 < args.length; i += 3) {
        String lock = args[i + 2];
        long token =
            new RoutingClient(client).call(args[i], lock, new Acquire(args[i + 1], lock, 3600));
        long holder = client.query(shardOf(lock), lock).get();
        System.out.println(args[i] + ": token " + token + ", holder " + holder);
      }
    }
  }
}
