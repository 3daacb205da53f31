// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

/** What must hold at every moment. The first five are those of the paper's figure 3. */
public enum Property {
  ELECTION_SAFETY("Election Safety"),
  LEADER_APPEND_ONLY("Leader Append-Only"),
  LOG_MATCHING("Log Matching"),
  LEADER_COMPLETENESS("Leader Completeness"),
  STATE_MACHINE_SAFETY("State Machine Safety"),
  /** Over the whole history, restarts included. */
  ONE_VOTE_PER_TERM("One Vote Per Term"),
  /** Who decides next shares a member with who decided before. */
  CONFIGURATIONS("Configurations Overlap"),
  /** What a leader takes for committed is stored by a quorum, in its own term. */
  COMMITMENT("Commitment"),
  /** Term, commit and applied index never fall. */
  MONOTONICITY("Monotonicity"),
  /** What was acknowledged is on the disk, and found there after a crash. */
  DURABILITY("Durability"),
  /** Who comes with another data directory than the member's does not take part. */
  IDENTITY("Identity"),
  /** Two foundings of a group never mix, and one that is known to be an accident stops. */
  FOUNDING("Founding"),
  /** No automatic step gives up the last copy of an acknowledged write. */
  LAST_COPY("Last Copy"),
  /** A group whose own replicas are intact serves, whatever has happened to other groups. */
  CONTAINMENT("Containment"),
  /** A replica is deleted only if a history that contains its own has gone on without it. */
  DELETION("Proven Deletion"),
  /** A stored replica that the catalog does not expect is listed, and does not run. */
  INVENTORY("Inventory"),
  /** The operator can bring a shard back from any intact copy; one without is listed as lost. */
  RECOVERABILITY("Recoverability"),
  /** A member that was added again is not reported as removed, as far as it can know. */
  REMOVAL("Removal"),
  /** Reads and writes take effect between their call and their answer. */
  LINEARIZABILITY("Linearizability"),
  /** Each result is what the service's model says. */
  MODEL("Model"),
  /** Each result and answer is that of the same machine, run without faults. */
  REFERENCE("Reference"),
  /** The service's own invariants hold in every state. */
  INVARIANT("Invariant"),
  /** Each proposal ends, once, and in the way that it was said to. */
  OUTCOMES("Outcomes"),
  /** A key or sequence number runs once, and nothing expires early or is rejected without cause. */
  SESSIONS("Sessions"),
  /** A leader answers a read only when a quorum has followed it since the read began. */
  READ_CONFIRMATION("Read Confirmation"),
  /** Only who may win is encouraged to stand. */
  CANDIDACY("Candidacy"),
  /** Terms are not used up by elections that nobody can win. */
  BOUNDED_TERMS("Bounded Terms"),
  /** A leader that is heard is not disturbed. */
  LEADER_STABILITY("Leader Stability"),
  /** Ready and lost callbacks alternate, and a fenced command is appended only in its term. */
  LEADERSHIP("Leadership"),
  /** Each member does its part for the cluster to get on, also while faults keep it from that. */
  PROGRESS("Progress"),
  /** Queues, memory and open files stay within their bounds. */
  BOUNDED_RESOURCES("Bounded Resources"),
  /** Once a quorum is healed it serves again within a bounded time, whatever ails the others. */
  LIVENESS("Liveness"),
  /** Once all faults are healed every member comes to hold the same. */
  CONVERGENCE("Convergence"),
  /** A drill changes what it is meant to change; otherwise its other checks prove nothing. */
  FAULT_EFFECT("Fault Effect"),
  /** No member stops by itself, and no code throws. */
  NO_FAILURE("No Failure"),
  /** No automatic choice crowds a zone without need, and the hosts' priorities settle. */
  ZONES("Zones"),
  /** Only a silent host is replaced, no group becomes weaker by it, and a dead one is replaced. */
  REPLACEMENT("Replacement"),
  /** A group survives as many failures as {@code status} says, and a slow voter still counts. */
  TOLERANCE("Tolerance");

  private final String title;

  Property(String title) {
    this.title = title;
  }

  @Override
  public String toString() {
    return title;
  }
}
