// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.disk.Watch;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Begins reads in the midst of an event-loop iteration, as a client's thread can. A lease read does
 * not wait for the loop, so the lease must cover a commit before a message reveals it.
 */
@NullMarked
final class RacingReads {
  private static final int ONE_IN = 16;

  private RacingReads() {}

  /** The replica is sending this message. */
  @SuppressWarnings("FutureReturnValueIgnored") // A read may be refused.
  static void maybeRead(Machine machine, Watch replica, Message message) {
    long revealed =
        message instanceof AppendEntries append
            ? append.commit()
            : message instanceof Heartbeat beat ? beat.commit().index() : 0;
    // Only for a new commit, so that an idle group can sleep.
    if (revealed <= replica.view().applied()
        || !replica.view().membership().leaseReads().isOn()
        || !machine.isUp()
        || !machine.chance().oneIn(ONE_IN)) {
      return;
    }
    LongConsumer check =
        index -> {
          if (index < revealed && machine.isRunning()) {
            String detail =
                "stale read: m%s reads at index %s, and had sent commit index %s before the call"
                    .formatted(machine.id(), index, revealed);
            replica.check(all -> all.verdict().violated(Property.LINEARIZABILITY, detail));
          }
        };
    machine
        .host()
        .find(replica.group())
        .ifPresent(node -> node.readIndex().thenAccept(check::accept));
  }
}
