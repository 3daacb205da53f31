// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.raft.service.Codec;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Increments the counter "remote" of shards 1 to 4 through a remote client, and checks that each
 * command applies once and is then visible. Arguments: the servers' addresses.
 */
public final class RemoteLoad {
  static final Protocol<Counters.Command, Long, String, Long> PROTOCOL =
      new Protocol<>(Counters.COMMANDS, Codec.LONG, Codec.STRING, Codec.LONG);

  private final RemoteClient<Counters.Command, Long, String, Long> client;
  private List<CompletableFuture<Long>> running = List.of();
  private volatile boolean isStopping;

  private RemoteLoad(RemoteClient<Counters.Command, Long, String, Long> client) {
    this.client = client;
  }

  public static void main(String[] servers) throws Exception {
    run(servers, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] servers, InputStream in, PrintStream out) throws Exception {
    try (var client =
        RemoteClient.builder(servers).timeout(Duration.ofMinutes(2)).build(PROTOCOL)) {
      new Requests(in, out).serve(new RemoteLoad(client)::answer);
    }
  }

  /**
   * "add SHARD COUNTER" sends one command, and "start" begins the load. Any other request ends the
   * load, and returns each shard's count.
   */
  private Object answer(String[] words) {
    if (words[0].equals("add")) {
      Counters.Command add = new Counters.Add(words[2], 1);
      return client.propose(Long.parseLong(words[1]), add).join().result();
    }
    isStopping = !words[0].equals("start");
    if (isStopping) {
      return running.stream().map(CompletableFuture::join).toList();
    }
    running =
        Arrays.stream(new long[] {1, 2, 3, 4})
            .mapToObj(
                shard ->
                    CompletableFuture.supplyAsync(
                        () -> increment(shard), task -> new Thread(task).start()))
            .toList();
    return "ok";
  }

  private long increment(long shard) {
    long count = client.query(shard, "remote").join();
    do {
      count++;
      long result = client.propose(shard, new Counters.Add("remote", 1)).join().result();
      long read = client.query(shard, "remote").join();
      if (result != count || read != count) {
        throw new IllegalStateException(
            "shard %s: expected %s, but got %s and read %s".formatted(shard, count, result, read));
      }
      LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
    } while (!isStopping);
    return count;
  }
}
