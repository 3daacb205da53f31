// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The ids that a single group has ever had. Unlike the catalog, a group forgets whom it removed,
 * and a removed pod looks like one that waits for admission. So every member's note lists the ids,
 * and the list survives snapshots, restarts and the removal of any member.
 */
@NullMarked
final class UsedIds {
  private static final String KEY = "\nused-pod-ids=";
  private static final Pattern LINE = Pattern.compile(KEY + "(\\d+(?:,\\d+)*+)");

  private UsedIds() {}

  /** The current members and those in any note. */
  static Set<Long> of(Membership members) {
    Set<Long> ids = new TreeSet<>();
    for (Member member : members.members()) {
      ids.add(member.id());
      var line = LINE.matcher(member.context());
      if (line.find()) {
        for (String id : line.group(1).split(",", -1)) {
          ids.add(Long.parseLong(id));
        }
      }
    }
    return ids;
  }

  /** What follows a member's address to list these ids. */
  static String line(Set<Long> ids) {
    return KEY + ids.stream().sorted().map(String::valueOf).collect(Collectors.joining(","));
  }

  /** The change that puts these ids into every note; it has no steps if they are there. */
  static MembershipChange record(Membership members, Set<Long> ids) {
    String line = line(ids);
    // With another configuration, the change could undo a new address or add a removed id.
    MembershipChange change = MembershipChange.none().expecting(members.id());
    for (Member member : members.members()) {
      if (!(member.context() + "\n").contains(line + "\n")) {
        String rest = LINE.matcher(member.context()).replaceAll("");
        change = change.updateContext(member.id(), rest + line);
      }
    }
    return change;
  }
}
