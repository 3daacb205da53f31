// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Replica;
import dev.balsa.raft.service.control.CheckControl;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the odd members that a {@link Comparison} of binding hashes in one format leaves out: one
 * whose {@code state()} and results have both differed, and one whose kept release has stored other
 * rows than the deployed jar.
 */
@NullMarked
final class OddStates {
  /** By member: what replaces the comparison's finding. */
  private final Map<Long, Replica> findings = new TreeMap<>();

  /**
   * Compares the states alone, binding or not.
   *
   * @param named the members that are odd so far
   * @param hasOtherResults whether a member's results are known to have differed
   */
  OddStates(
      long index,
      Membership members,
      Map<Long, Answer> answers,
      CheckControl control,
      List<Long> named,
      LongPredicate hasOtherResults) {
    Map<Long, Answer> states = new TreeMap<>(answers);
    states.values().removeIf(own -> own.stage() != Answer.Stage.DONE || own.stateHash().isEmpty());
    states.replaceAll(
        (member, own) -> {
          long format = control.formatOfDeployedRelease(own.format());
          return new Answer(own.stage(), own.progress(), format, 0, own.stateHash());
        });
    StateCheck byState = Comparison.of(index, members, states);
    List<Long> equal = byState.members(Outcome.EQUAL);
    for (Replica replica : byState.replicas()) {
      long id = replica.member();
      Answer own = answers.get(id);
      if (own == null) {
        continue;
      }
      boolean runsKeptCode = control.formatOfDeployedRelease(own.format()) != own.format();
      boolean hasPeer =
          answers.entrySet().stream()
              .anyMatch(
                  it -> equal.contains(it.getKey()) && it.getValue().format() == own.format());
      boolean isBinding = !own.text().isEmpty() || named.contains(id) || hasOtherResults.test(id);
      // A majority of upgraded members only shows how far a deploy has come, not who is right.
      boolean isOdd = replica.outcome() == Outcome.ODD && isBinding && (hasPeer || runsKeptCode);
      // Without a majority, the equal binding hashes of such a machine must not clear the member.
      boolean isOpen = replica.outcome() == Outcome.UNDECIDED && own.text().isEmpty() && isBinding;
      if (isOdd || isOpen || (runsKeptCode && named.contains(id) && equal.contains(id))) {
        findings.put(
            id,
            new Replica(
                id,
                replica.outcome(),
                own.stateHash(),
                own.sessionsHash(),
                own.progress(),
                replica.detail()));
      }
    }
  }

  StateCheck markIn(StateCheck check) {
    return new StateCheck(
        check.index(),
        check.replicas().stream()
            .map(it -> it.outcome() == Outcome.ODD ? it : findings.getOrDefault(it.member(), it))
            .toList());
  }
}
