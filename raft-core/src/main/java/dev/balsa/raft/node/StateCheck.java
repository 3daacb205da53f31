// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.MemberId;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The result of {@link RaftNode#checkState}: how the replicas compared at one log index.
 *
 * <p>A majority is at least two voters, and more than half of each voter set. Learners are compared
 * but do not count. A replica is not compared if it is silent for 3 election timeouts, applies
 * nothing for 10, has not reached the index after 120, or hashes nothing for 600.
 *
 * <p>A host hashes one replica at a time, and each holds a view of its database until its turn has
 * ended. SQLite's WAL grows meanwhile, so check a host's large groups one after another.
 *
 * @param index the log index at which the replicas were hashed
 * @param replicas one for each voter and learner, by ascending id
 */
@NullMarked
public record StateCheck(long index, List<Replica> replicas) {
  /** Copies the list. */
  public StateCheck {
    replicas = List.copyOf(replicas);
  }

  /** The result for the whole group. */
  public enum Verdict {
    /** All replicas are equal. */
    EQUAL,
    /**
     * No binding difference was found, but some replicas were not compared, or only their {@code
     * state()} differs. {@link Replica#detail} says which.
     */
    INCOMPLETE,
    /** The {@linkplain #oddMembers odd members} differ from a majority. */
    DIVERGED,
    /** Replicas differ, and no majority shows which are the odd ones. */
    UNDECIDED
  }

  /** The result for one replica. */
  public enum Outcome {
    /** Equal to the majority, or to all that it was compared with. */
    EQUAL,
    /** Differs from a majority of the voters, of at least two. It may still be the correct one. */
    ODD,
    /** Differs from another replica, and there is no such majority. */
    UNDECIDED,
    /**
     * It was down or behind, skipped the index, or has a schema that no other has. Or only its
     * {@code state()} differs, which is not binding unless the machine is {@code Checked} or calls
     * {@code requireEqualState()}.
     */
    NOT_COMPARED,
    /** It could not read its state, for example because its database is corrupt. */
    FAILED
  }

  /**
   * One member's replica.
   *
   * @param member its id
   * @param outcome how it compared
   * @param stateHash in hexadecimal; empty without a result, or if only the sessions were compared
   * @param sessionsHash in hexadecimal; empty without a result
   * @param bytes how many bytes of state it hashed
   * @param detail what differs, or why it was not compared; one line for people, and may be empty
   */
  public record Replica(
      long member,
      Outcome outcome,
      String stateHash,
      String sessionsHash,
      long bytes,
      String detail) {}

  /**
   * Sums up the replicas' outcomes.
   *
   * <p>During a deploy, a replica is compared only with those that support the same application
   * version. The verdict is then {@code EQUAL} only if each release runs on at least two members,
   * and all have the same hashes.
   */
  public Verdict verdict() {
    if (!oddMembers().isEmpty()) {
      return Verdict.DIVERGED;
    }
    if (!members(Outcome.UNDECIDED).isEmpty()) {
      return Verdict.UNDECIDED;
    }
    return members(Outcome.EQUAL).size() == replicas.size()
            && replicas.stream().map(r -> r.stateHash + r.sessionsHash).distinct().count() == 1
        ? Verdict.EQUAL
        : Verdict.INCOMPLETE;
  }

  /** The ids of the members that differ from a majority. */
  public List<Long> oddMembers() {
    return members(Outcome.ODD);
  }

  /** The ids of the members with this outcome, ascending. */
  public List<Long> members(Outcome outcome) {
    return replicas.stream().filter(each -> each.outcome == outcome).map(Replica::member).toList();
  }

  /** One line with the verdict and each member's outcome. */
  @Override
  public String toString() {
    return replicas.stream()
        .map(
            each ->
                "member %s %s%s"
                    .formatted(
                        MemberId.text(each.member),
                        each.outcome,
                        each.detail.isEmpty() ? "" : " (" + each.detail + ")"))
        .collect(Collectors.joining(", ", verdict() + " at index " + index + ": ", ""));
  }
}
