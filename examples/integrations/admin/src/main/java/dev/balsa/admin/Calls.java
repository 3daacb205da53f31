// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.AdminGrpc.AdminFutureStub;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.StoredReplica;
import dev.balsa.remote.proto.Target;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/** Sends each call to a suitable host, and repeats it where that is safe. */
@NullMarked
final class Calls {
  private static final long PAUSE_MILLIS = 250;

  /** Half of what a host admits. */
  private static final int PARALLEL_CALLS = 32;

  /** One attempt. */
  interface Rpc<T> {
    Future<T> start(AdminFutureStub stub);
  }

  /** One attempt that blocks. */
  interface Transfer {
    void to(Survey.Host host) throws InterruptedException;
  }

  interface Attempt<T> {
    T make(int number) throws InterruptedException, ExecutionException;
  }

  private final Endpoints endpoints;
  private final Duration timeout;
  private Survey survey;

  /** Whether the next failure starts the time for retries. */
  private boolean isHealthy;

  Calls(Endpoints endpoints, Survey survey, Duration timeout) {
    this.endpoints = endpoints;
    this.timeout = timeout;
    this.survey = survey;
  }

  Survey survey() {
    return survey;
  }

  Survey refresh() throws InterruptedException {
    survey = new Survey(survey);
    return survey;
  }

  <T> T onLeader(long group, Rpc<T> rpc) throws InterruptedException {
    return retry(false, number -> rpc.start(timed(survey.leader(group))).get());
  }

  <T> T onHost(Survey.Host host, Rpc<T> rpc) throws InterruptedException {
    return retry(false, number -> rpc.start(timed(host)).get());
  }

  /** For a call that is safe to repeat and can take long, on a replica that runs. */
  <T> T onRunning(long group, Rpc<T> rpc) throws InterruptedException {
    return retry(
        true, number -> rpc.start(endpoints.stub(survey.running(group, number).address())).get());
  }

  /** For a call that is safe to repeat. */
  <T> T onAny(long avoided, Rpc<T> rpc) throws InterruptedException {
    return retry(true, number -> rpc.start(timed(survey.any(number, avoided))).get());
  }

  /** For a call that is safe to repeat and can take long. */
  void onAnyUntimed(Rpc<Empty> rpc) throws InterruptedException {
    retry(true, number -> rpc.start(endpoints.stub(survey.any(number, 0).address())).get());
  }

  /** For a transfer that is safe to repeat. */
  <T> T repeating(Attempt<T> attempt) throws InterruptedException {
    return retry(true, attempt);
  }

  /** On one of a shard's hosts, or on any host if none of them answers. */
  void onShard(List<Long> hosts, Transfer transfer) throws InterruptedException {
    retry(
        false,
        number -> {
          List<Long> own = hosts.stream().filter(survey.answered::containsKey).toList();
          Survey.Host host =
              own.isEmpty() ? survey.any(number, 0) : survey.host(own.get(number % own.size()));
          transfer.to(host);
          return host;
        });
  }

  /**
   * Makes a call that is safe to repeat for each group, several at a time, because each may wait
   * for hosts that are down. Returns the answers, and puts the rest into {@code failures}.
   */
  <T> Map<Long, T> forEach(
      Collection<Long> groups, LongFunction<Rpc<T>> rpc, Map<Long, AdminException> failures)
      throws InterruptedException {
    Map<Long, T> answers = new TreeMap<>();
    List<Long> all = List.copyOf(groups);
    for (int from = 0; from < all.size(); from += PARALLEL_CALLS) {
      Map<Long, Future<T>> started = new TreeMap<>();
      for (long group : all.subList(from, Math.min(all.size(), from + PARALLEL_CALLS))) {
        started.put(group, rpc.apply(group).start(timed(survey.any(0, 0))));
      }
      for (Map.Entry<Long, Future<T>> call : started.entrySet()) {
        long group = call.getKey();
        try {
          answers.put(
              group,
              retry(
                  true,
                  number ->
                      number == 0
                          ? call.getValue().get()
                          : rpc.apply(group).start(timed(survey.any(number, 0))).get()));
        } catch (AdminException e) {
          failures.put(group, e);
        }
      }
    }
    return answers;
  }

  Placement placement() throws InterruptedException {
    return read(stub -> stub.getPlacement(Empty.getDefaultInstance()));
  }

  /** One attempt, for listings that also work without a quorum. */
  Placement placementOn(Survey.Host host) throws InterruptedException {
    try {
      return timed(host).getPlacement(Empty.getDefaultInstance()).get();
    } catch (ExecutionException e) {
      throw new AdminException(String.valueOf(AdminException.of(e).getMessage()));
    }
  }

  List<StoredReplica> unexpected() throws InterruptedException {
    return placement().getUnexpectedList();
  }

  <T> T read(Rpc<T> rpc) throws InterruptedException {
    try {
      return onAny(0, rpc);
    } catch (AdminException e) {
      throw new AdminException(String.valueOf(e.getMessage())); // a read has no unknown outcome
    }
  }

  /** As {@link #onAny}, but without a time limit, and reports the placement meanwhile. */
  void watch(long avoided, Rpc<Empty> rpc, Consumer<Placement> progress)
      throws InterruptedException {
    retry(
        true,
        number -> {
          Survey.Host host = survey.any(number, avoided);
          Future<Empty> call = rpc.start(endpoints.stub(host.address()));
          long start = System.nanoTime();
          while (true) {
            try {
              progress.accept(timed(host).getPlacement(Empty.getDefaultInstance()).get());
              // An attempt that has worked for so long has overcome the earlier failures.
              isHealthy |= System.nanoTime() - start > timeout.toNanos();
            } catch (ExecutionException e) {
              // The call itself reports what has failed.
            }
            try {
              return call.get(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
              // Still in progress.
            }
          }
        });
  }

  /** The server's call ends when the old leader steps down, which is before the election ends. */
  void transfer(long group, long member) throws InterruptedException {
    retry(
        true,
        number -> {
          Survey.Host leader = survey.leader(group);
          if (leader.report().getId() == member) {
            return leader;
          }
          timed(leader)
              .transferLeadership(Target.newBuilder().setGroup(group).setMember(member).build())
              .get();
          throw new AdminException("member " + member + " has not taken over", true, true);
        });
  }

  /**
   * Returns false if the member votes already. With {@code replace-after}, the leader can promote a
   * learner between the advice of {@code status} and this call.
   */
  boolean promote(long group, long member) throws InterruptedException {
    try {
      onLeader(group, stub -> stub.promote(Tool.target(group, member)));
      return true;
    } catch (AdminException e) {
      // After any other failure, the leader may list a voter whose promotion has not committed.
      if (e.reason.equals("INVALID_CHANGE")
          && refresh().group(group).getMembersList().stream()
              .anyMatch(each -> each.getId() == member && each.getVoter())) {
        return false;
      }
      throw e;
    }
  }

  private AdminFutureStub timed(Survey.Host host) {
    return endpoints
        .stub(host.address())
        .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private <T> T retry(boolean isRepeatable, Attempt<T> attempt) throws InterruptedException {
    boolean isUnknown = false;
    long firstFailure = 0;
    isHealthy = true;
    for (int number = 0; ; number++) {
      AdminException failure;
      try {
        if (number > 0) {
          refresh();
        }
        return attempt.make(number);
      } catch (ExecutionException e) {
        failure = AdminException.of(e);
      } catch (AdminException e) {
        failure = e;
      }
      // A later refusal says nothing about an earlier attempt.
      isUnknown |= failure.isUnknown;
      if (isHealthy) {
        isHealthy = false;
        firstFailure = System.nanoTime();
      }
      if (!failure.isRetryable
          || (isUnknown && !isRepeatable)
          || System.nanoTime() - firstFailure > timeout.toNanos()) {
        throw new AdminException(
            String.valueOf(failure.getMessage()), isUnknown, false, failure.reason);
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }
}
