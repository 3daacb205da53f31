// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.load.Source;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.port.PortAttempts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A caller of a {@link SlowGroup} with a line of its own, as a remote connection has. */
@SuppressWarnings("FutureReturnValueIgnored") // the outcomes are recorded
final class Caller implements Source {
  static final String SERVED = "served";
  static final String UNKNOWN = "unknown";

  record Outcome(long startMillis, long millis, String name) {}

  final List<Outcome> outcomes = new ArrayList<>();
  private final SlowGroup slow;
  private final long member;
  private ManagedSession<Long, Long> session;
  int open;
  boolean isPatient;
  boolean isGone;
  long timeoutNanos = NO_TIMEOUT;

  Caller(SlowGroup slow, long member) {
    this.slow = slow;
    this.member = member;
  }

  @Override
  public Object caller() {
    return this;
  }

  @Override
  public boolean isPatient() {
    return isPatient;
  }

  @Override
  public boolean isAbandoned() {
    return isGone;
  }

  @Override
  public long timeoutNanos() {
    return timeoutNanos;
  }

  /** Makes one attempt for each call. */
  TypedClient<Long, Long> client(long id) {
    return PortAttempts.of(slow.handle(id).client(), this);
  }

  CompletableFuture<?> propose(long millis) {
    return record(client(member).propose(millis));
  }

  /** Through a session's window, with retries. */
  CompletableFuture<?> execute(long millis) {
    var client = client(member).withTimeLeft(Duration.ofSeconds(isPatient ? 600 : 30));
    if (session == null) {
      session = new ManagedSession<>(client, slow.group.nodes.get(member));
    }
    return record(session.execute(client, millis));
  }

  CompletableFuture<?> read() {
    return record(slow.handle(member).read(Total::total));
  }

  CompletableFuture<?> record(CompletableFuture<?> call) {
    long start = slow.nowMillis;
    open++;
    call.whenComplete(
        (result, failure) -> {
          open--;
          outcomes.add(new Outcome(start, slow.nowMillis - start, nameOf(failure)));
        });
    return call;
  }

  private static String nameOf(Throwable failure) {
    if (failure == null) {
      return SERVED;
    }
    RaftException cause = RaftException.from(failure);
    return cause.mayHaveEffect() ? UNKNOWN : cause.reasonName();
  }

  /** Of the calls that began at or after this time. */
  Stream<String> namesFrom(long millis) {
    return outcomes.stream().filter(each -> each.startMillis >= millis).map(Outcome::name);
  }

  long served() {
    return namesFrom(0).filter(SERVED::equals).count();
  }
}
