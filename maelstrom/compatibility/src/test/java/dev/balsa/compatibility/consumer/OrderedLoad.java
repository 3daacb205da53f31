// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.remote.RemoteClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Keeps one ordered session per shard while the hosts restart. Arguments: their addresses. */
public final class OrderedLoad {
  private final RemoteClient<Counters.Command, Long, String, Long> client;
  private final Map<Long, OrderedSession<Counters.Command, Indexed<Long>>> sessions =
      new HashMap<>();

  private OrderedLoad(RemoteClient<Counters.Command, Long, String, Long> client) {
    this.client = client;
  }

  public static void main(String[] servers) throws Exception {
    try (var client =
        RemoteClient.builder(servers).timeout(Duration.ofMinutes(2)).build(RemoteLoad.PROTOCOL)) {
      new Requests(System.in, System.out).serve(new OrderedLoad(client)::answer);
    }
  }

  /** "burst SHARD COUNT" sends that many increments at once, and returns their results. */
  private Object answer(String[] words) {
    if (!words[0].equals("burst")) {
      return "ok";
    }
    var session =
        sessions.computeIfAbsent(
            Long.valueOf(words[1]), shard -> client.openOrderedSession(shard).join());
    List<CompletableFuture<Indexed<Long>>> sent =
        Stream.generate(() -> session.propose(new Counters.Add("remote", 1)))
            .limit(Long.parseLong(words[2]))
            .toList();
    return sent.stream().map(each -> each.join().result()).toList();
  }
}
