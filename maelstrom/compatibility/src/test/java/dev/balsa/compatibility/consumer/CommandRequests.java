// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static dev.balsa.compatibility.consumer.Requests.begun;
import static dev.balsa.compatibility.consumer.Requests.number;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.TypedClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** The requests of {@link ShardHost} that send a command. Their second word is the shard. */
final class CommandRequests {
  private CommandRequests() {}

  static Object answer(TypedClient<Counters.Command, Long> client, String[] words) {
    return switch (words[0]) {
      case "send" -> outcome(client.proposeOnce(words[3], add(words[2])));
      case "begin-send" -> begun(client.proposeOnce(words[3], add(words[2])));
      case "open-bound" -> client.onBehalfOf(owner(words[2])).openSession().join().id();
      case "send-bound" ->
          outcome(
              client
                  .onBehalfOf(owner(words[2]))
                  .proposeInSession(number(words, 3), 1, 0, add("bound")));
      case "open-ordered" -> client.openOrderedSession().join().id();
      case "send-ordered" ->
          outcome(client.proposeInSession(number(words, 2), number(words, 3), 0, add("ordered")));
      default -> write(client.withRetryTime(Duration.ofSeconds(2)), words);
    };
  }

  private static long write(TypedClient<Counters.Command, Long> client, String[] words) {
    return switch (words[0]) {
      case "open" -> client.openSession().join().id();
      case "once" -> client.proposeOnce("key-" + words[2], add("local")).join().value();
      case "session" ->
          client
              .proposeInSession(number(words, 2), number(words, 3), 0, add("local"))
              .join()
              .value();
      case "alarm" ->
          client.propose(new Counters.SetAlarm(Duration.ofMillis(number(words, 2)))).join().value();
      default -> throw new IllegalArgumentException("unknown request: " + words[0]);
    };
  }

  private static Counters.Command add(String counter) {
    return new Counters.Add(counter, 1);
  }

  private static Session.Owner owner(String name) {
    return Session.Owner.of(name, 10, true);
  }

  /** The result, the rejection or the skip. Any other failure is thrown. */
  private static Object outcome(CompletableFuture<Applied<Long>> call) {
    try {
      return call.join().value();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RejectedException rejection) {
        boolean isStored = !rejection.code().isEmpty();
        return isStored ? rejection.getMessage().replace('\n', ' ') : rejection.reason();
      }
      if (e.getCause() instanceof OutcomeUnknownException unknown
          && unknown.reasonName().equals("SKIPPED")) {
        // The wording is not stored, and differs between versions. The index is.
        return unknown.getMessage().replaceFirst("^SKIPPED: .*(at index \\d+).*", "SKIPPED: $1");
      }
      throw e;
    }
  }
}
