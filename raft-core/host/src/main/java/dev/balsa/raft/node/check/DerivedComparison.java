// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.check;

import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Replica;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Compares the hashes of a derived {@code state()}. Such a difference can be harmless, like the
 * order of a list, so it only makes a result incomplete and never enters the group's findings.
 */
@NullMarked
final class DerivedComparison {
  private static final String DETAIL =
      "state() differs; not binding, because the state machine does not implement Checked";

  private DerivedComparison() {}

  /** Marks the replicas that are equal in {@code binding}, but whose derived hash differs. */
  static StateCheck refine(StateCheck binding, Map<Long, Answer> answers) {
    List<Answer> hashed =
        binding.members(Outcome.EQUAL).stream()
            .map(id -> Objects.requireNonNull(answers.get(id)))
            .filter(answer -> !answer.derivedHash().isEmpty())
            .toList();
    return new StateCheck(
        binding.index(),
        binding.replicas().stream()
            .map(
                replica ->
                    replica.outcome() == Outcome.EQUAL
                            && differs(
                                Objects.requireNonNull(answers.get(replica.member())), hashed)
                        ? marked(replica)
                        : replica)
            .toList());
  }

  /** Whether at most half of the comparable replicas have this one's hash. */
  private static boolean differs(Answer own, List<Answer> hashed) {
    // Code with another supported version may describe the same state with other fields.
    List<Answer> comparable = hashed.stream().filter(a -> a.format() == own.format()).toList();
    long equal = comparable.stream().filter(a -> a.derivedHash().equals(own.derivedHash())).count();
    return !own.derivedHash().isEmpty() && 2 * equal <= comparable.size();
  }

  private static Replica marked(Replica replica) {
    return new Replica(
        replica.member(),
        Outcome.NOT_COMPARED,
        replica.stateHash(),
        replica.sessionsHash(),
        replica.bytes(),
        DETAIL);
  }
}
