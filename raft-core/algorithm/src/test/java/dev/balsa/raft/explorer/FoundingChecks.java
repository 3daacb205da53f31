// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.SafetyViolation;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** Checks one step of one member for the mixing of foundings. No operator action excuses that. */
final class FoundingChecks {
  private FoundingChecks() {}

  /** A command that names the founding whose leader takes it. */
  static List<byte[]> command(int number, Status leader) {
    String text = (char) ('a' + number) + "@" + leader.membership().founding();
    return List.of(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Checks a step that is neither a crash nor a change of disks.
   *
   * @param message what has arrived, or null
   */
  static void check(Member before, Message message, Turn.Outcome outcome) {
    Status was = before.node().status();
    Status now = outcome.after().node().status();
    Founding own = now.membership().founding();
    if (!own.equals(was.membership().founding())) {
      if (!commandsOf(before).isEmpty()) {
        throw new SafetyViolation("Commands Are Kept: gives up " + commandsOf(before));
      }
      if (isFounded(was)) {
        throw new SafetyViolation("Foundings Never Mix: leaves a committed founding for " + own);
      }
    }
    for (String command : commandsOf(outcome.after())) {
      // A forwarded command names no founding.
      if (command.contains("@") && !command.endsWith("@" + own)) {
        throw new SafetyViolation("Foundings Never Mix: holds " + command + " under " + own);
      }
    }
    if (message instanceof AppendEntries && differ(message, now) && acknowledges(before, outcome)) {
      throw new SafetyViolation(
          "Foundings Never Mix: a member of " + own + " acknowledges " + Words.of(message));
    }
    if (message != null && differ(message, now) && mustBeIgnored(message, now)) {
      boolean hasEffect =
          !now.equals(was)
              || !outcome.reads().isEmpty()
              || outcome.after().writes().size() != before.writes().size()
              || outcome.sent().stream().anyMatch(answer -> answer.term() != 0);
      if (hasEffect) {
        throw new SafetyViolation(
            "Foundings Never Mix: a member of " + own + " acts on " + Words.of(message));
      }
    }
  }

  private static boolean differ(Message message, Status now) {
    Founding theirs = message.route().founding();
    Founding own = now.membership().founding();
    return !theirs.isNone() && !own.isNone() && !theirs.equals(own);
  }

  private static boolean acknowledges(Member before, Turn.Outcome outcome) {
    Stream<Message> waiting =
        outcome.after().writes().stream()
            .skip(before.writes().size())
            .flatMap(ready -> ready.messagesAfterPersist().stream());
    return Stream.concat(outcome.sent().stream(), waiting)
        .anyMatch(FoundingChecks::isAcknowledgement);
  }

  private static boolean isAcknowledgement(Message message) {
    return message instanceof AppendEntriesResponse answer && !answer.rejected();
  }

  /** Whether this message may have no effect on a member that ends up in another founding. */
  private static boolean mustBeIgnored(Message message, Status now) {
    boolean leads =
        message instanceof RequestVote
            || message instanceof AppendEntries
            || message instanceof Heartbeat
            || message instanceof InstallSnapshot;
    return message.route().isFounded() || isAcknowledgement(message) || (leads && isFounded(now));
  }

  /** Where no disk is ever emptied, competing ids are no conflict. */
  static void requireNoConflict(List<PeerViolation> violations) {
    for (PeerViolation violation : violations) {
      if (violation.kind() == PeerViolation.Kind.OTHER_FOUNDING
          || violation.kind() == PeerViolation.Kind.TRUNCATES_COMMITTED) {
        throw new SafetyViolation("No False Alarm: a single founding reports " + violation);
      }
    }
  }

  private static boolean isFounded(Status status) {
    return status.membership().founding().isCommittedAt(status.hardState().commit());
  }

  private static List<String> commandsOf(Member member) {
    return member.view().image().entries().stream()
        .filter(entry -> entry.type() == EntryType.NORMAL)
        .map(Entry::data)
        .map(data -> new String(data, StandardCharsets.UTF_8))
        .toList();
  }
}
