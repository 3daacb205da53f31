// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.FactSet.USES_ZONE;
import static dev.balsa.raft.service.FactSet.ZONE;
import static java.util.stream.Collectors.joining;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.quorum.Quorum;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The facts that the members of a group have stated, and what they agree on. Immutable. */
@NullMarked
final class FactStatements {
  private final Map<Long, FactSet> byMember = new TreeMap<>();

  /** The facts that matter to any member, or that the group has recorded. */
  final SortedSet<String> names = new TreeSet<>();

  FactStatements(Map<Long, byte[]> statements, FactSet recorded) {
    for (Map.Entry<Long, byte[]> each : statements.entrySet()) {
      try {
        FactSet stated = FactSet.decode(each.getValue());
        byMember.put(each.getKey(), stated);
        names.addAll(stated.values().keySet());
      } catch (IOException malformed) {
        byMember.remove(each.getKey()); // it counts as a member that has not answered
      }
    }
    if (!names.remove(USES_ZONE)) {
      names.remove(ZONE);
    }
    names.addAll(recorded.values().keySet());
  }

  /** The value to record, which may be none; empty if no majority has the same. */
  Optional<String> choose(String name, String recorded, Membership members) {
    List<String> values = byMember.values().stream().map(each -> each.get(name)).toList();
    for (String value : values) {
      // A member that is down may need the declarations of the recorded release to fit it.
      boolean isOnlyUpdate =
          !value.isEmpty() && !recorded.isEmpty() && FactSet.fit(name, value, recorded);
      boolean isOfAll = members.members().size() == values.stream().filter(value::equals).count();
      if (isMajority(name, value::equals, members) && (isOfAll || !isOnlyUpdate)) {
        return Optional.of(value);
      }
    }
    return !recorded.isEmpty()
        ? Optional.of(recorded)
        : values.stream()
            .filter(value -> !value.isEmpty())
            .filter(value -> isMajority(name, other -> FactSet.fit(name, value, other), members))
            .findFirst();
  }

  boolean isFromMajority(Membership members) {
    return Quorum.of(members).isMetBy(byMember::containsKey);
  }

  private boolean isMajority(String name, Predicate<String> test, Membership members) {
    return Quorum.of(members)
        .isMetBy(id -> byMember.containsKey(id) && test.test(byMember.get(id).get(name)));
  }

  boolean differIn(String name) {
    return byMember.values().stream()
        .anyMatch(
            one ->
                byMember.values().stream()
                    .anyMatch(other -> !FactSet.fit(name, one.get(name), other.get(name))));
  }

  /** What each member has of this fact. */
  String describe(String name) {
    return byMember.entrySet().stream()
        .filter(each -> !each.getValue().get(name).isEmpty())
        .map(
            it ->
                "member %s has %s"
                    .formatted(MemberId.text(it.getKey()), it.getValue().describe(name)))
        .collect(joining(", "));
  }
}
