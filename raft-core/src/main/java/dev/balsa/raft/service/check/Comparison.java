// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Replica;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.check.Answer.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns the members' answers into a result, and a result into the group's findings. */
@NullMarked
final class Comparison {
  private static final String ONLY_SESSIONS = "the sessions differ";

  private Comparison() {}

  /** {@code answers} has the last answer of each member that still answers. */
  static StateCheck of(long index, Membership members, Map<Long, Answer> answers) {
    TreeSet<Long> ids = new TreeSet<>();
    members.members().forEach(member -> ids.add(member.id()));
    List<Replica> replicas = new ArrayList<>();
    for (long id : ids) {
      Answer own = answers.get(id);
      if (own == null || own.stage() != Stage.DONE) {
        replicas.add(withoutHash(id, own));
        continue;
      }
      Map<Long, Answer> comparable = new TreeMap<>(answers);
      comparable.keySet().retainAll(ids);
      comparable.values().removeIf(a -> a.stage() != Stage.DONE || a.format() != own.format());
      replicas.add(compare(id, own, comparable, members));
    }
    return new StateCheck(index, replicas);
  }

  private static Replica withoutHash(long id, @Nullable Answer answer) {
    String why =
        answer == null
            ? "it does not answer"
            : switch (answer.stage()) {
              case FAILED -> answer.text();
              case HASHING -> "its hash makes no progress";
              case COLLIDED ->
                  "its state was not compared, because it was busy with another check or a snapshot";
              case SKIPPED -> "it restarted, or its state was replaced, during the check";
              default -> "it has applied only up to index " + answer.progress();
            };
    boolean hasFailed = answer != null && answer.stage() == Stage.FAILED;
    return new Replica(id, hasFailed ? Outcome.FAILED : Outcome.NOT_COMPARED, "", "", 0, why);
  }

  private static Replica compare(
      long id, Answer own, Map<Long, Answer> comparable, Membership members) {
    Answer majority =
        comparable.values().stream()
            .filter(each -> isMajority(each, comparable, members))
            .findFirst()
            .orElse(null);
    Answer other =
        majority != null
            ? majority
            : comparable.values().stream().filter(a -> !a.hasHashesOf(own)).findFirst().orElse(own);
    if (!other.hasHashesOf(own)) {
      // An odd member stops serving, which a reworded rejection in its sessions must not cause.
      if (own.text().equals(other.text())) {
        return hashed(id, Outcome.UNDECIDED, own, ONLY_SESSIONS);
      }
      String what =
          own.sessions() == other.sessions()
              ? "the state differs"
              : "the state and the sessions differ";
      return hashed(id, majority == null ? Outcome.UNDECIDED : Outcome.ODD, own, what);
    }
    if (comparable.size() == 1 && members.members().size() > 1) {
      String why =
          "no other replica with its schema and supported version has a result in its hash format";
      return hashed(id, Outcome.NOT_COMPARED, own, why);
    }
    String note = "sessions only, because the state machine does not implement Checked";
    return hashed(id, Outcome.EQUAL, own, own.stateHash().isEmpty() ? note : "");
  }

  private static Replica hashed(long id, Outcome outcome, Answer answer, String detail) {
    return new Replica(
        id, outcome, answer.stateHash(), answer.sessionsHash(), answer.progress(), detail);
  }

  /**
   * Whether a quorum of at least two voters has these hashes. Learners do not count, because they
   * are often recent copies of one voter.
   */
  private static boolean isMajority(Answer hashes, Map<Long, Answer> all, Membership members) {
    List<Long> equal =
        all.entrySet().stream()
            .filter(each -> members.isVoter(each.getKey()) && each.getValue().hasHashesOf(hashes))
            .map(Map.Entry::getKey)
            .toList();
    return equal.size() >= 2 && Quorum.of(members).isMetBy(equal::contains);
  }

  /** A member stays named until it has been compared and found equal, or has left the group. */
  static Findings update(Findings before, StateCheck check, long epochMillis) {
    List<Long> odd = new ArrayList<>();
    List<Long> undecided = new ArrayList<>();
    for (Replica replica : check.replicas()) {
      long id = replica.member();
      if (replica.outcome() == Outcome.EQUAL) {
        continue;
      }
      boolean staysOdd = before.odd().contains(id) && !replica.detail().equals(ONLY_SESSIONS);
      if (replica.outcome() == Outcome.ODD || staysOdd) {
        odd.add(id);
      } else if (replica.outcome() == Outcome.UNDECIDED || before.undecided().contains(id)) {
        undecided.add(id);
      }
    }
    return new Findings(check.index(), epochMillis, odd, undecided);
  }
}
