// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Writes to and reads from every running replica, whichever founding or copy it is of. */
@NullMarked
final class Clients {
  private static final long MAX_PAUSE_NANOS = 80_000_000;

  private final Fleet fleet;
  private final SeededRandom chance;
  private int commands;
  long calls;
  long acknowledged;
  long reads;
  long refused;

  Clients(Fleet fleet) {
    this.fleet = fleet;
    this.chance = fleet.chance().fork("clients");
  }

  /** Calls a random replica now, and goes on for ever. */
  void begin() {
    fleet.scheduler().after(chance.between(1, MAX_PAUSE_NANOS), this::begin);
    List<Replica> running = new ArrayList<>();
    for (Site machine : fleet.allMachines()) {
      machine.groups.keySet().stream()
          .map(machine::replica)
          .filter(Objects::nonNull)
          .forEach(running::add);
    }
    if (!running.isEmpty()) {
      Replica replica = running.get(chance.below(running.size()));
      if (chance.oneIn(3)) {
        read(replica, succeeded -> {});
      } else {
        write(replica, succeeded -> {});
      }
    }
  }

  /** {@code then} learns whether it succeeded, unless the host ends first. */
  void write(Replica replica, Consumer<Boolean> then) {
    int command = commands++;
    call(
        replica,
        "write " + command,
        node -> node.propose(Journal.encode(command)),
        result -> {
          acknowledged++;
          fleet.writes.onAcknowledged(replica, command, result);
        },
        then);
  }

  void read(Replica replica, Consumer<Boolean> then) {
    BitSet before = fleet.writes.acknowledged();
    call(
        replica,
        "read",
        node -> node.read(replica.journal::commands),
        seen -> {
          reads++;
          fleet.writes.onRead(replica, before, seen);
        },
        then);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The callback reports to the checker.
  private <T> void call(
      Replica replica,
      String what,
      Function<RaftNode<Integer>, CompletableFuture<T>> request,
      Consumer<T> check,
      Consumer<Boolean> then) {
    calls++;
    replica.run.run(
        () ->
            request
                .apply(Objects.requireNonNull(replica.node))
                .whenComplete(
                    (result, failure) -> {
                      String outcome = failure == null ? " succeeds" : " fails";
                      fleet
                          .trace()
                          .note("client", replica.run.site.id(), what + " at " + replica + outcome);
                      if (failure == null) {
                        check.accept(result);
                      } else if (failure instanceof RefusedException) {
                        refused++;
                      }
                      then.accept(failure == null);
                    }));
  }
}
