// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.check.NodeView;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One group in one run of a host. */
@NullMarked
final class Replica {
  final Journals run;
  final long group;
  final Journal journal;
  NodeView view = new NodeView();

  /** Null until the group has started. */
  @Nullable RaftNode<Integer> node;

  /** The message that the core is handling; null once it has turned to something else. */
  @Nullable Message cause;

  /** Who has granted it a vote in its current campaign. */
  final Set<Long> votes = new TreeSet<>();

  Replica(Journals run, long group, WriteChecker writes) {
    this.run = run;
    this.group = group;
    this.journal = new Journal((index, command) -> writes.onApplied(this, index, command));
  }

  Founding founding() {
    return view.membership().founding();
  }

  @Override
  public String toString() {
    return "group " + group + " on " + run.volume;
  }
}
