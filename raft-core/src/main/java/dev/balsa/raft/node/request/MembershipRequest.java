// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;

/**
 * A wish to change who is a member. Ended by the apply worker only: with the configuration that
 * came of it, refused, or unknown.
 */
public final class MembershipRequest extends Request<Membership> {
  /** Which method of {@code RaftNode} was called. */
  public enum Kind {
    CHANGE,
    FORWARD,
    FORCE,
    LEAVE_JOINT,
    RAISE_FEATURE_LEVEL
  }

  public final Kind kind;

  /** No steps for the last two kinds. */
  public final MembershipChange change;

  /** The level that {@link Kind#RAISE_FEATURE_LEVEL} asks for; otherwise 0. */
  public final int featureLevel;

  /** The entry that carries the configuration it waits for. Set by the loop. */
  public EntryId entry;

  /** The tick at which its time is over. Set by the loop. */
  public long deadline;

  /** What an earlier step of it has changed, for its error; null if nothing. Set by the loop. */
  public String leftBehind;

  /** Whether it is given up because it would leave no reachable quorum. Set by the loop. */
  public boolean lacksQuorum;

  public MembershipRequest(
      RequestGate gate, Kind kind, MembershipChange change, CompletableFuture<Membership> future) {
    this(gate, kind, change, 0, future);
  }

  /** A request to raise the feature level. */
  public static MembershipRequest raise(
      RequestGate gate, int level, CompletableFuture<Membership> future) {
    return new MembershipRequest(
        gate, Kind.RAISE_FEATURE_LEVEL, MembershipChange.none(), level, future);
  }

  private MembershipRequest(
      RequestGate gate,
      Kind kind,
      MembershipChange change,
      int featureLevel,
      CompletableFuture<Membership> future) {
    super(gate, future);
    this.featureLevel = featureLevel;
    this.kind = kind;
    this.change = change;
  }
}
