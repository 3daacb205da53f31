// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.http;

import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A server of an account. Its arguments are the id, its directory, and then settings. */
@NullMarked
final class AccountMember implements Questions.Handler {
  private final BalsaServer<Account.Change, Long, Account> server;

  private AccountMember(String[] arguments) throws IOException {
    server =
        BalsaServer.of(Account.PROTOCOL, new Account(), (account, query) -> account.state())
            .host(host -> host.foundWithoutOrder(true))
            .defaults(Map.of("id", arguments[0], "data-dir", arguments[1]))
            .start(Arrays.copyOfRange(arguments, 2, arguments.length));
  }

  public static void main(String[] arguments) {
    Questions.serve(() -> new AccountMember(arguments));
  }

  @Override
  public long answer(String name, long[] numbers) {
    return switch (name) {
      case "is-ready" -> server.isReady() ? 1 : 0;
      case "limit" -> limit(numbers[0], Duration.ofSeconds(numbers[1]));
      default -> throw new IllegalArgumentException("unknown question: " + name);
    };
  }

  /** Returns 1 if the group has the limits. */
  private long limit(long maxBytes, Duration timeToLive) {
    SessionLimits limits = SessionLimits.DEFAULT.withMaxBytes(maxBytes).withTimeToLive(timeToLive);
    var changed = server.group().client().changeLimits(limits);
    return changed.handle((none, failure) -> failure == null ? 1 : 0).join();
  }
}
