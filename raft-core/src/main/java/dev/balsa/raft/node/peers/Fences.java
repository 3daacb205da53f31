// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.sched.Task;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * This host's superseded replicas. A fenced replica keeps its files, and neither votes nor serves,
 * also after a restart. It still runs, so that a leader of its successor can send it the new state.
 *
 * <p>A fence is stored as a negative hash of the group, its founding and the cluster id. So it ends
 * in the same write that replaces the founding, and earlier releases ignore it.
 *
 * <p><b>Threads.</b> Any; the fetch worker writes.
 */
@NullMarked
final class Fences {
  private final HostContext context;
  private final FoundingConflicts conflicts;
  private final GroupTable<?> groups;
  private final Map<Long, Founding> fenced = new ConcurrentSkipListMap<>();
  private final Map<Long, Boolean> unwritten = new ConcurrentSkipListMap<>();
  private final AtomicBoolean isWriteQueued = new AtomicBoolean();

  Fences(HostContext context, FoundingConflicts conflicts, GroupTable<?> groups) {
    this.context = context;
    this.conflicts = conflicts;
    this.groups = groups;
  }

  /** The fenced founding of each group. */
  Map<Long, Founding> all() {
    return fenced;
  }

  /** Whether the group's replica is fenced. */
  boolean contains(long group) {
    return fenced.containsKey(group);
  }

  boolean isStored(long group, Founding founding) {
    return context.directory.state().supersededGroups().contains(key(group, founding));
  }

  /** Records and reports a fence. The caller notifies the replica. */
  synchronized void add(long group, Founding founding, String why) {
    Founding before = fenced.put(group, founding);
    if (before != null && !before.equals(founding)) {
      store(group, before, false);
    }
    store(group, founding, true);
    conflicts.reportWhile(
        () -> !hasRejoined(group, founding),
        group,
        Runbook.SUPERSEDED_REPLICA,
        "this replica is superseded, so it serves nothing and keeps its files: "
            + why
            + ". It resumes if the current group has this host as a member; otherwise shut the host down, or delete the replica. If this is the copy to keep, stop the other one and run 'wal reinstate' here");
  }

  /** The fence stays until the successor's state is durable, but the replica is no old copy now. */
  private boolean hasRejoined(long group, Founding old) {
    PeerGroup replica = groups.find(group);
    return replica != null && replica.membership().founding().supersedes(old);
  }

  synchronized void remove(long group, Founding founding) {
    if (fenced.remove(group, founding)) {
      conflicts.forget(group);
      store(group, founding, false);
    }
  }

  private void store(long group, Founding founding, boolean isFenced) {
    unwritten.put(key(group, founding), isFenced);
    if (!isWriteQueued.getAndSet(true)) {
      context.fetches.add(Task.of(this::write));
    }
  }

  /** One write for all that has changed: a contact may fence thousands of replicas. */
  private void write() {
    isWriteQueued.set(false);
    Set<Long> added = new TreeSet<>();
    Set<Long> removed = new TreeSet<>();
    for (long key : new TreeSet<>(unwritten.keySet())) {
      (Boolean.TRUE.equals(unwritten.remove(key)) ? added : removed).add(key);
    }
    context.directory.changeSuperseded(added, removed);
  }

  private long key(long group, Founding founding) {
    long cluster = context.identity.clusterId();
    return Long.MIN_VALUE
        | FoundingConflicts.draw(
            context.identity.member(), founding.index(), founding.id() ^ cluster, group);
  }
}
