// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.RequestId;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A read index covers all that anybody took for committed when the read was asked for, at a leader
 * or a follower (dissertation, section 6.4). A client sees one that is too low only if its member
 * lags by just what another client has been told.
 */
public final class ReadIndexes {
  private final Verdict verdict;
  private final CommittedLog committed;

  /** Of each read that has not ended: the least index that it may get. */
  private final PerMember<Map<RequestId, Long>> floors = new PerMember<>();

  ReadIndexes(Verdict verdict, CommittedLog committed) {
    this.verdict = verdict;
    this.committed = committed;
  }

  public void onStarted(Observed member) {
    floors.put(member, new LinkedHashMap<>());
  }

  public void onReadAsked(Observed member, NodeView view, RequestId request) {
    floors.get(member).put(request, committed.highestCommit());
  }

  public void onReadEnded(Observed member, NodeView view, ReadState read) {
    Long floor = floors.get(member).remove(read.request());
    if (floor != null && read.refusal() == null && read.index() < floor) {
      verdict.violated(
          Property.LINEARIZABILITY,
          member + " may read at " + read.index() + ", and asked when " + floor + " was committed");
    }
  }
}
