// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks what one replica of a shard must remember across its stops, deletions and readmissions. A
 * client would see these rules broken only if a rare message or election followed.
 */
@NullMarked
final class ReplicaPromises {
  private final ShardSafety safety;
  private final String name;

  /** By index: the term of the entry that was appended there last. */
  private final Map<Long, Long> terms = new TreeMap<>();

  /** By open read: the lowest index that it may get. */
  private final Map<RequestId, Long> readFloors = new LinkedHashMap<>();

  private final List<Long> ledTerms = new ArrayList<>();
  private NodeView view = new NodeView();
  private RequestId lastRead = new RequestId(1, 0);
  private RequestId lastForward = lastRead;
  private EntryId candidateLast = EntryId.ZERO;
  private long minTerm;

  private boolean isDeleted;

  /** An entry that is durable in its log. */
  private EntryId held = EntryId.ZERO;

  /** The latest entry that was durable in a log that it has deleted. */
  private EntryId forgotten = EntryId.ZERO;

  /** The end of a deleted log as the current run knows it; null once that has been checked. */
  private @Nullable EntryId remembered;

  ReplicaPromises(ShardSafety safety, long member) {
    this.safety = safety;
    this.name = "m" + member;
  }

  /** The terms in which it has led, in order. */
  List<Long> ledTerms() {
    return ledTerms;
  }

  /** The term of its entry at this index; 0 if it never appended one there. */
  long termAt(long index) {
    return terms.getOrDefault(index, 0L);
  }

  void onDeleted() {
    // In its last term it may have voted, and been counted for entries that are now gone.
    minTerm += isDeleted || minTerm == 0 ? 0 : 1;
    isDeleted = true;
    forgotten = held.isAtLeast(forgotten) ? held : forgotten;
  }

  void onTrace(TraceEvent event) {
    if (event instanceof TraceEvent.Started started) {
      view = new NodeView();
      readFloors.clear();
      isDeleted = false;
      remembered = EntryId.ZERO;
      require(
          started.state().term() >= minTerm,
          Property.MONOTONICITY,
          () -> "starts in term " + started.state().term() + ", not in " + minTerm + " or later");
    } else if (event instanceof TraceEvent.Forgot forgot && remembered != null) {
      remembered = forgot.last();
    } else if (event instanceof TraceEvent.Ticked && remembered != null) {
      // Every start must restore it. The wrong vote itself needs a rare election to show.
      require(
          remembered.isAtLeast(forgotten),
          Property.DURABILITY,
          () -> "starts without knowing that it has deleted a log with " + forgotten);
      remembered = null;
    } else if (event instanceof TraceEvent.Appended appended) {
      terms.put(appended.entry().index(), appended.entry().id().term());
    } else if (event instanceof TraceEvent.Truncated || event instanceof TraceEvent.Reset) {
      held = EntryId.ZERO;
    } else if (event instanceof TraceEvent.Persisted persisted) {
      minTerm = Math.max(minTerm, persisted.state().term());
      held = persisted.durableIndex() == view.lastIndex() ? view.lastId() : held;
    } else {
      checkElection(event);
      checkRequest(event);
    }
    view.on(event);
  }

  private void checkElection(TraceEvent event) {
    if (event instanceof TraceEvent.Received received
        && received.message() instanceof RequestVote request) {
      candidateLast = request.lastLog();
    } else if (event instanceof TraceEvent.Sent sent
        && sent.message() instanceof RequestVoteResponse vote
        && vote.granted()) {
      requireCovered(candidateLast);
    } else if (event instanceof TraceEvent.RoleChanged now && now.role() == RoleType.LEADER) {
      if (!view.isLeader()) {
        ledTerms.add(now.term());
      }
      requireCovered(view.lastId());
    }
  }

  private void requireCovered(EntryId last) {
    require(
        last.isAtLeast(forgotten),
        Property.CANDIDACY,
        () -> "votes for a log that ends at " + last + ", and has deleted one with " + forgotten);
  }

  private void checkRequest(TraceEvent event) {
    if (event instanceof TraceEvent.Forwarded sent && sent.refusal() == null) {
      requireNew(sent.first(), lastForward);
      lastForward =
          new RequestId(sent.first().bootEpoch(), sent.first().sequence() + sent.count() - 1);
    } else if (event instanceof TraceEvent.ReadAsked asked && asked.refusal() == null) {
      requireNew(asked.request(), lastRead);
      lastRead = asked.request();
      readFloors.put(asked.request(), safety.commitIndex());
    } else if (event instanceof TraceEvent.ReadEnded ended) {
      ReadState read = ended.state();
      Long floor = readFloors.remove(read.request());
      require(
          floor == null || read.refusal() != null || read.index() >= floor,
          Property.LINEARIZABILITY,
          () -> "may read at " + read.index() + ", and asked when " + floor + " was committed");
    }
  }

  /** A late reply to the earlier request would pass for the reply to this one. */
  private void requireNew(RequestId request, RequestId last) {
    require(request.isAfter(last), Property.OUTCOMES, () -> "uses " + request + " after " + last);
  }

  private void require(boolean holds, Property property, Supplier<String> otherwise) {
    if (!holds) {
      safety.require(false, property, name + " " + otherwise.get());
    }
  }
}
