// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.checker.support.LogReplay;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.client.Requests;
import dev.balsa.raft.simulator.client.Requests.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** What the clients of one shard asked and were told, to be compared with its log. */
@NullMarked
final class ShardHistory {
  /** The input of a read; commands are positive. */
  static final long READ = 0;

  private static final Model<Long, Long, Long> COUNTER =
      Model.of(
          0L,
          (count, input) ->
              input == READ
                  ? new Model.Step<>(count, count)
                  : new Model.Step<>(count + 1, count + 1));

  private final World<?> world;
  private final ShardSafety safety;
  private final long group;
  private final Recorder<Long, Long> recorder = new Recorder<>();
  private int open;
  private long writes;
  private long reads;

  ShardHistory(World<?> world, ShardSafety safety, long group) {
    this.world = world;
    this.safety = safety;
    this.group = group;
  }

  /** Whether every call has ended. */
  boolean isComplete() {
    return open == 0;
  }

  /** How many writes have succeeded. */
  long writes() {
    return writes;
  }

  /** How many reads have succeeded. */
  long reads() {
    return reads;
  }

  /** Makes a call that is not part of the history. */
  <T> void call(ShardReplica at, String what, Supplier<CompletableFuture<T>> call, Reply<T> then) {
    open++;
    Requests.send(
        world,
        at.member,
        "group " + group + ": " + what,
        call,
        (result, failure) -> {
          open--;
          then.accept(result, failure);
        });
  }

  /** A linearizable read of the count. */
  void read(ShardReplica at, Supplier<CompletableFuture<Long>> read, Reply<Long> then) {
    Recorder<Long, Long>.Call noted = recorder.call(at.member.id(), now(), READ);
    call(
        at,
        "read",
        read,
        (count, failure) -> {
          if (count != null) {
            reads++;
            noted.ok(now(), count);
          }
          then.accept(count, failure);
        });
  }

  /** One call of a command, with all retries that the library makes: it may run once at most. */
  void write(
      ShardReplica at,
      long command,
      String how,
      Supplier<CompletableFuture<Applied<Long>>> write,
      Reply<Applied<Long>> then) {
    Recorder<Long, Long>.Call noted = recorder.call(at.member.id(), now(), command);
    call(
        at,
        "command " + command + how,
        write,
        (applied, failure) -> {
          if (failure instanceof RefusedException || failure instanceof RejectedException) {
            noted.failed(now());
          } else if (applied != null) {
            writes++;
            safety.requireApplied(command, applied.index(), applied.value());
            // A duplicate's place may lie before this call, so the history keeps it as unknown.
            if (!applied.isDuplicate()) {
              noted.ok(now(), applied.value());
            }
          }
          then.accept(applied, failure);
        });
  }

  private long now() {
    return world.scheduler().now();
  }

  /** Checks that the history is linearizable in the order of the log. */
  void check() {
    LogReplay.check(
            COUNTER,
            recorder.history(),
            safety.commands(),
            call -> new LogReplay.Place(call.output(), call.input() != READ))
        .ifPresent(
            mismatch ->
                safety.require(
                    false,
                    mismatch.kind() == LogReplay.Kind.REAL_TIME
                        ? Property.LINEARIZABILITY
                        : Property.OUTCOMES,
                    mismatch.toString()));
  }
}
