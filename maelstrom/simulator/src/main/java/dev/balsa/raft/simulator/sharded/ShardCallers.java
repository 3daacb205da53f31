// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.simulator.check.Rejection;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Remote clients. They retry with the same key on any host, follow redirects and lose replies. */
@NullMarked
final class ShardCallers<R> {
  private static final int CLIENTS = 4;
  private static final int MAX_ATTEMPTS = 8;

  private record Answer<R>(ShardChecker.Position at, R value) {}

  /** The shards that have answered a call. */
  final Set<Long> served = new TreeSet<>();

  long acknowledged;
  long reads;
  long refused;
  long unknown;
  long uncheckedRejections;
  int open;
  String lastFailure = "none";

  private final Deployment<R> world;
  private final SeededRandom random;
  private boolean isStopped;

  ShardCallers(Deployment<R> world) {
    this.world = world;
    this.random = world.chance().fork("clients");
  }

  void start(List<Long> shards) {
    for (int i = 0; i < CLIENTS; i++) {
      loop(shards);
    }
  }

  void stop() {
    isStopped = true;
  }

  private void loop(List<Long> shards) {
    if (!isStopped) {
      call(
          Deployment.pick(shards, random),
          () -> world.after(random.logUniform(1, 400), () -> loop(shards)));
    }
  }

  void call(long shard, Runnable next) {
    Server<R> server = Deployment.pick(world.members(), random);
    ClientCall call = new ClientCall(world, shard, server.release.draw(random, shard));
    world.calls.add(call);
    open++;
    attempt(
        call,
        server,
        MAX_ATTEMPTS,
        () -> {
          open--;
          next.run();
        });
  }

  private void attempt(ClientCall call, Server<R> server, int left, Runnable next) {
    Consumer<Throwable> retry =
        failure -> {
          lastFailure = failure.toString();
          world.trace().note("failed", server.id(), left, call.key + " " + failure);
          if (left == 1 || failure instanceof RejectedException) {
            if (call.possibleAttempts == 0) {
              refused++;
            } else {
              unknown++;
            }
            next.run();
          } else {
            Server<R> target =
                failure instanceof ShardException redirect && !redirect.replicas().isEmpty()
                    ? world.member(Deployment.pick(redirect.replicas(), random).id())
                    : Deployment.pick(world.members(), random);
            world.after(random.logUniform(1, 60), () -> attempt(call, target, left - 1, next));
          }
        };
    ShardProgram<?, R, ?> process = server.program();
    if (process == null) {
      retry.accept(new IOException("the host is down"));
    } else {
      send(
          call,
          process,
          retry,
          () -> {
            served.add(call.shard);
            next.run();
          });
    }
  }

  private <C, M extends TypedMachine<C, R>> void send(
      ClientCall call, ShardProgram<C, R, M> process, Consumer<Throwable> retry, Runnable done) {
    C command;
    try {
      command = process.release.codec().decode(call.command);
    } catch (IOException unknownToThisRelease) {
      retry.accept(unknownToThisRelease);
      return;
    }
    world
        .trace()
        .note("call", process.id(), call.shard, call.key + " shard " + call.shard + ": " + command);
    Optional<Function<M, R>> query = process.release.queries().apply(command);
    ShardChecker<?, ?, R> checker = world.checker(call.shard);
    if (query.isPresent()) {
      process.<Answer<R>>call(
          () ->
              process.read(
                  call.shard,
                  replica -> new Answer<>(replica.position(), query.get().apply(replica.machine))),
          (answer, failure) -> {
            if (failure != null) {
              retry.accept(failure);
              return;
            }
            checker.onReply(call, answer.at(), answer.value(), false);
            reads++;
            done.run();
          });
      return;
    }
    call.possibleAttempts++;
    Duration retryTime = Duration.ofMillis(random.oneIn(2) ? 0 : 300);
    process.<Applied<R>>call(
        () ->
            process
                .shards()
                .client(call.shard)
                .withRetryTime(retryTime)
                .proposeOnce(call.key, command),
        (applied, failure) -> {
          Rejection rejection = Rejection.of(failure);
          if (rejection != null) {
            checker.onAcknowledged(call, call.index, rejection);
            uncheckedRejections += checker.checksRejections() ? 0 : 1;
            acknowledged++;
            done.run();
          } else if (failure != null) {
            call.possibleAttempts -= failure instanceof OutcomeUnknownException ? 0 : 1;
            checker.checkNotRefused(call);
            retry.accept(failure);
          } else if (random.oneIn(20)) {
            retry.accept(new IOException("the reply was lost"));
          } else {
            checker.onAcknowledged(call, applied.index(), applied.value());
            acknowledged++;
            done.run();
          }
        });
  }
}
