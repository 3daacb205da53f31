// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Makes the operator's calls on random hosts, and tracks those that have not finished. */
@NullMarked
final class AdminClient {
  /** One call of {@link Shards}. */
  interface Action {
    CompletableFuture<?> on(Shards<?, ?, ?> shards);
  }

  final List<String> unfinished = new ArrayList<>();
  String lastFailure = "none";

  private final Deployment<?> world;
  private final SeededRandom random;

  AdminClient(Deployment<?> world) {
    this.world = world;
    this.random = world.chance().fork("admin");
  }

  /** One attempt; {@code next} gets its failure, or nothing if it succeeded. */
  void once(String name, Action action, Consumer<Optional<Throwable>> next) {
    once(() -> Deployment.pick(world.members(), random), name, action, next);
  }

  /** The same on the first of these hosts that is up. */
  void once(
      Supplier<Server<?>> hosts, String name, Action action, Consumer<Optional<Throwable>> next) {
    ShardProgram<?, ?, ?> process = hosts.get().program();
    if (process == null) {
      after(20, name, () -> once(hosts, name, action, next));
      return;
    }
    String label = name + " on host " + process.id();
    unfinished.add(label);
    world.note("begin", process.id(), name);
    process.call(
        () -> action.on(process.shards()).thenApply(result -> true),
        (done, failure) -> {
          unfinished.remove(label);
          if (failure != null) {
            lastFailure = label + ": " + failure;
          }
          world.note(
              "end", process.id(), name + (failure == null ? "" : ": " + failure.getMessage()));
          next.accept(Optional.ofNullable(failure));
        });
  }

  /** Repeats the call until it succeeds. */
  void insist(ShardEvent event, long subject, Action action, Runnable next) {
    String name = event + " " + subject;
    once(
        name,
        action,
        failure -> {
          if (failure.isPresent()) {
            after(200, name, () -> insist(event, subject, action, next));
          } else {
            world.count(event, 0);
            next.run();
          }
        });
  }

  /** Schedules a step that the end of the run waits for. */
  void after(long millis, String name, Runnable step) {
    unfinished.add(name);
    world.after(
        millis,
        () -> {
          unfinished.remove(name);
          step.run();
        });
  }
}
