// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.races.IdMachine.Add;
import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Makes random local calls to a group, and checks that its reads are not stale.
 *
 * <p><b>Threads.</b> Any.
 */
final class GroupCalls {
  private final Run run;
  private final CallLog calls;

  /** The highest count of commands that a caller has received. */
  private final AtomicLong acknowledged = new AtomicLong();

  GroupCalls(Run run) {
    this.run = run;
    this.calls = run.calls;
  }

  /** Returns when the group has served a command. */
  static void awaitServing(Run run, TypedGroup<Add, Long, IdMachine> group) throws Exception {
    run.calls.command("execute", group::execute).get(Run.DEADLINE.toSeconds(), TimeUnit.SECONDS);
  }

  /** Makes a call that a group of one member serves without any timer. */
  @CanIgnoreReturnValue
  CompletableFuture<?> callWithoutTimer(TypedGroup<Add, Long, IdMachine> group, Random random) {
    long floor = acknowledged.get();
    return switch (random.nextInt(10)) {
      case 0, 1, 2 -> command("execute", group::execute);
      case 3 -> command("propose", group::propose);
      case 4 -> command("proposeOnce", add -> group.proposeOnce("key" + add.id(), add));
      case 5, 6 -> read("read", floor, group.read(IdMachine::count));
      case 7 -> calls.add("readLocally", group.readLocally(IdMachine::count));
      case 8 -> calls.add("after", group.node().after(Duration.ZERO));
      default -> calls.add("takeSnapshot", group.node().takeSnapshot());
    };
  }

  CompletableFuture<?> call(TypedGroup<Add, Long, IdMachine> group, Random random) {
    long floor = acknowledged.get();
    return switch (random.nextInt(15)) {
      case 0 ->
          read("readWhen", floor, group.readWhen(IdMachine::count, count -> true, Run.DEADLINE));
      case 1 -> capture(group.node());
      case 2 -> calls.add("checkState", group.node().checkState());
      case 3 -> calls.sequence(group.openOrderedSession(), 2);
      case 4 -> {
        calls.add(
            "endless readWhen", group.readWhen(IdMachine::count, count -> false, Run.DEADLINE));
        yield calls.add("after", group.node().after(Duration.ofMillis(1)));
      }
      default -> callWithoutTimer(group, random);
    };
  }

  @CanIgnoreReturnValue
  CompletableFuture<?> capture(RaftNode<?> node) {
    var capture = RunningNode.of(node).capture();
    var _ =
        capture.thenAccept(
            image -> {
              try {
                image.close();
              } catch (IOException e) {
                run.fail("an image cannot be closed", e);
              }
            });
    return calls.add("capture", capture);
  }

  private CompletableFuture<?> read(String name, long floor, CompletableFuture<Long> read) {
    var _ = read.thenAccept(count -> run.check(count >= floor, name + " is stale"));
    return calls.add(name, read);
  }

  private CompletableFuture<?> command(
      String name, Function<Add, CompletableFuture<Applied<Long>>> send) {
    CompletableFuture<Applied<Long>> future = calls.command(name, send);
    var _ = future.thenAccept(applied -> acknowledged.accumulateAndGet(applied.value(), Math::max));
    return future;
  }
}
