// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.testkit.SafetyViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks Raft's safety properties for each founding by itself, with one {@link Chronicle} each.
 *
 * <p>Raft assumes that a member remembers its votes and entries. A founding is therefore excused
 * from the point where one of its members takes part again without them: from an emptied disk that
 * no binding excludes, or after giving the founding up before it knew of the commit. {@link
 * FoundingChecks} has no such excuse.
 */
final class FoundingHistorian {
  /**
   * The history of one founding. The sets have one bit for each disk of each member.
   *
   * @param chronicle its number in the catalogue
   * @param joined the disks that have held the founding or voted for it
   * @param left those that have given it up
   */
  private record History(int chronicle, int joined, int left) {
    static final History EXCUSED = new History(-1, 0, 0);

    History join(int disk) {
      return hasLost(disk) || equals(EXCUSED)
          ? EXCUSED
          : new History(chronicle, joined | 1 << disk, left);
    }

    History leave(int disk) {
      return equals(EXCUSED) ? this : new History(chronicle, joined, left | 1 << disk);
    }

    /** Whether this member may have acknowledged entries that its current disk lacks. */
    boolean hasLost(int disk) {
      return (left & 1 << disk) != 0 || (joined & 1 << (disk ^ 1)) != 0;
    }
  }

  private final Catalogue catalogue;
  private final Historian historian;
  private final History empty;

  /** The histories by founding id, for each number that a state may hold. 0 stands for none. */
  private final List<Map<Long, History>> all = new ArrayList<>(List.of(Map.of()));

  private final Map<Map<Long, History>, Integer> numbers = new HashMap<>(Map.of(Map.of(), 0));

  FoundingHistorian(Bounds bounds, Catalogue catalogue) {
    this.catalogue = catalogue;
    this.historian = new Historian(bounds.withoutPromises());
    this.empty = new History(catalogue.numberOf(Chronicle.EMPTY), 0, 0);
  }

  /** The number of the histories after a step; see {@link Historian#note}. */
  int note(int before, Member former, Catalogue.Step step, Member[] members, int acted, int input) {
    Map<Long, History> now = new TreeMap<>(all.get(before));
    Member after = step.after();
    int disk = diskOf(after, acted);
    long own = foundingOf(after);
    long earlier = foundingOf(former);
    if (earlier != 0
        && earlier != own
        && (Input.of(input) == Input.RECEIVE || Input.of(input) == Input.FETCH)) {
      now.put(earlier, now.get(earlier).leave(disk));
    }
    long elected = votedFor(after, input);
    if (elected != 0) {
      now.put(elected, now.get(elected).join(disk));
    }
    if (own != 0) {
      History history = now.getOrDefault(own, empty).join(disk);
      now.put(
          own,
          history.equals(History.EXCUSED)
              ? history
              : noteRaft(history, former, step, members, acted, input));
    }
    Integer known = numbers.putIfAbsent(now, all.size());
    if (known != null) {
      return known;
    }
    all.add(now);
    return all.size() - 1;
  }

  private History noteRaft(
      History history, Member former, Catalogue.Step step, Member[] members, int acted, int input) {
    Chronicle before = catalogue.chronicle(history.chronicle());
    // A vote belongs to a disk, not to a founding.
    Catalogue.Step withoutVotes =
        new Catalogue.Step(step.after(), step.sent(), true, List.of(), step.reads(), null, false);
    Chronicle after =
        historian.note(before, former, withoutVotes, fellowsOf(members, acted), acted, input);
    int committed = after.committed().length;
    if (committed > before.committed().length) {
      long last = after.committed()[committed - 1];
      boolean isDurable =
          Configurations.isQuorum(
              step.after().facts().membership(),
              id ->
                  Historian.holdsDurably(members[(int) id - 1], last)
                      || history.hasLost(diskOf(members[(int) id - 1], (int) id - 1)));
      if (!isDurable) {
        throw new SafetyViolation("Commit Is Durable: no quorum has had entry " + committed);
      }
    }
    return new History(catalogue.numberOf(after), history.joined(), history.left());
  }

  /** Log Matching, within each founding. */
  void check(int number, Member[] members) {
    for (int i = 0; i < members.length - 1; i++) {
      long own = foundingOf(members[i]);
      if (own != 0 && !all.get(number).get(own).equals(History.EXCUSED)) {
        Historian.requireLogMatching(fellowsOf(members, i));
      }
    }
  }

  /** The members, with the one at this position in the place of those of other foundings. */
  private static Member[] fellowsOf(Member[] members, int position) {
    Member[] fellows = members.clone();
    for (int i = 0; i < fellows.length; i++) {
      if (foundingOf(fellows[i]) != foundingOf(members[position])) {
        fellows[i] = members[position];
      }
    }
    return fellows;
  }

  /** The founding of the candidate that gets a vote in this step; 0 if there is none. */
  private long votedFor(Member voter, int input) {
    Message message =
        Input.of(input) == Input.RECEIVE ? catalogue.message(Input.argumentOf(input)) : null;
    if (!(message instanceof RequestVote request) || request.preVote()) {
      return 0;
    }
    HardState hard = voter.node().status().hardState();
    boolean isGranted = hard.term() == request.term() && hard.votedFor() == request.from();
    return isGranted ? request.route().founding().id() : 0;
  }

  private static long foundingOf(Member member) {
    return member.facts().membership().founding().id();
  }

  private static int diskOf(Member member, int position) {
    return 2 * position + member.spare().swaps() % 2;
  }
}
