// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.client.Clients;
import dev.balsa.raft.simulator.client.Operation;
import dev.balsa.raft.simulator.client.Requests;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Writes to and reads from every running replica, whichever founding or copy it is of. */
@NullMarked
final class JournalClients extends Clients<Site> {
  /** Without patience, so that replicas that never answer do not reduce the load on the others. */
  private static final Pace PACE = new Pace(1, 200, 0);

  private final Fleet fleet;
  private int commands;

  JournalClients(Fleet fleet) {
    super(fleet, PACE);
    this.fleet = fleet;
  }

  @Override
  protected Site pick(SeededRandom own) {
    List<Site> up = fleet.allMachines().stream().filter(Site::isUp).toList();
    return up.isEmpty() ? fleet.anyMember(own) : up.get(own.below(up.size()));
  }

  @Override
  protected Operation<Site, ?> next(SeededRandom own, long client, Site at) {
    List<Long> groups = List.copyOf(at.groups.keySet());
    return new JournalCall(
        groups.isEmpty() ? Observed.GROUP : groups.get(own.below(groups.size())), own.oneIn(3));
  }

  /** {@code then} learns whether it succeeded. */
  void write(Replica replica, Consumer<Boolean> then) {
    call(new JournalCall(replica.group, false), replica.run.site, then);
  }

  void read(Replica replica, Consumer<Boolean> then) {
    call(new JournalCall(replica.group, true), replica.run.site, then);
  }

  private final class JournalCall implements Operation<Site, Object> {
    private final long group;
    private final boolean isRead;

    JournalCall(long group, boolean isRead) {
      this.group = group;
      this.isRead = isRead;
    }

    @Override
    public boolean isRead() {
      return isRead;
    }

    @Override
    public void attempt(Site at, Requests.Reply<Object> reply) {
      Replica replica = at.replica(group);
      RaftNode<Integer> node = replica == null ? null : replica.node;
      if (replica == null || node == null) {
        reply.accept(null, Requests.undelivered("the group has not started"));
      } else if (isRead) {
        BitSet before = fleet.writes.acknowledged();
        Requests.send(
            fleet,
            at,
            "read at " + replica,
            () -> node.read(replica.journal::commands),
            reply.checkedBy(seen -> fleet.writes.onRead(replica, before, seen)));
      } else {
        int command = commands++;
        Requests.send(
            fleet,
            at,
            "write " + command + " at " + replica,
            () -> node.propose(Journal.encode(command)),
            reply.checkedBy(result -> fleet.writes.onAcknowledged(replica, command, result)));
      }
    }
  }
}
