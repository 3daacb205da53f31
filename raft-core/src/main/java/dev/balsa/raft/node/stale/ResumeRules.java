// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.context.Withdrawals;
import dev.balsa.raft.quorum.Quorum;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the peers' answers whether a withdrawn replica may resume on its own log. It may
 * have forgotten votes and acknowledgements, so the answers must bound both. Either a leader and a
 * quorum of intact voters have answered, or there is no such quorum and all voters have.
 *
 * <p><b>Threads.</b> The fetch worker's.
 */
@NullMarked
final class ResumeRules {
  /** Passes the terms of candidates that have not answered, or that have forgotten them too. */
  static final long TERM_GAP = 1 << 10;

  private static final Comparator<LogSummary> BY_LOG =
      Comparator.comparing((LogSummary each) -> each.last().id())
          .thenComparingLong(LogSummary::commit);

  /** A peer's summary compared with this replica, and this replica's compared with the peer's. */
  record Pair(LogSummary peer, LogSummary own) {}

  private final LogSummary own;
  private final Collection<Pair> pairs;
  private final Set<Long> hosts;
  private final Map<Long, LogSummary> all = new TreeMap<>();
  private final @Nullable LogSummary leader;

  /** The log whose configuration counts: this replica's may be outdated. */
  private final LogSummary latest;

  /** {@code hosts} are all that this one knows, in any group. */
  ResumeRules(LogSummary own, Collection<Pair> pairs, Set<Long> hosts) {
    this.own = own;
    this.pairs = pairs;
    this.hosts = hosts;
    pairs.forEach(pair -> all.put(pair.peer.host().id(), pair.peer));
    all.put(own.host().id(), own);
    this.leader =
        all.values().stream()
            .filter(
                each ->
                    each.leads()
                        && each.isIntact()
                        && isSettled(each)
                        && hasIntactQuorum(each, true))
            .max(BY_LOG)
            .orElse(null);
    this.latest =
        leader != null
            ? leader
            : all.values().stream()
                .filter(each -> !each.members().members().isEmpty())
                .max(BY_LOG)
                .orElse(own);
  }

  boolean hasLeader() {
    return leader != null;
  }

  /** Whether an operator has recovered the group from another replica. */
  boolean isSuperseded() {
    return latest.founding().supersedes(own.founding());
  }

  boolean isSoleVoter() {
    return latest.members().isSoleVoter(own.host().id());
  }

  /** The configuration whose voters count. */
  Membership latestMembers() {
    return latest.members();
  }

  boolean haveAllHostsAnswered() {
    return all.keySet().containsAll(hosts);
  }

  boolean areAllHostsMembers() {
    return hosts.stream().allMatch(latest.members()::contains);
  }

  private static boolean isSettled(LogSummary log) {
    return log.members().id().index() <= log.commit();
  }

  private boolean hasIntactQuorum(LogSummary log, boolean inItsTerm) {
    Membership members = log.members();
    LongPredicate counts =
        id -> {
          LogSummary voter = all.get(id);
          return voter != null
              && voter.isIntact()
              && members.member(id).memberId().matches(voter.host())
              && (!inItsTerm || voter.term() == log.term());
        };
    return Quorum.of(members).isMetBy(counts);
  }

  /**
   * Why a replica must stay withdrawn, with the remedy.
   *
   * @param problem null if the runbook has no section of its own for it
   */
  record Objection(String text, @Nullable Runbook problem) {
    Objection(String text) {
      this(text, null);
    }
  }

  /**
   * Null if the replica may resume.
   *
   * @param lacksLastWrite whether this log was opened without its broken last write
   */
  @Nullable Objection objection(boolean lacksLastWrite) {
    // That write may have been committed, so only an operator may let the voters go on without it.
    if (lacksLastWrite && leader == null && !isSuperseded()) {
      return new Objection(
          "no intact quorum has a leader; start all members, and recover the group if none is elected",
          Runbook.NO_QUORUM);
    }
    if (!latest.members().contains(own.host().id())) {
      return new Objection(
          "no configuration that it has found names this member; start the group's members, or delete this replica if it was removed");
    }
    Objection missing = leader == null ? missingAnswer() : null;
    if (missing != null || isSuperseded()) {
      return missing;
    }
    LogSummary furthest = furthest();
    for (Pair pair : pairs) {
      // Its deleted log went further than this configuration, and can no longer be compared.
      if (leader == null
          && pair.peer.hasLeft()
          && latest.members().isVoter(pair.peer.host().id())) {
        return new Objection(
            name(pair.peer)
                + " has left the group; if the whole group was deleted, call forceDeleteGroup here, and otherwise start its present members or recover it");
      }
      if ((leader == null || pair.peer.equals(leader)) && conflicts(pair, furthest)) {
        return new Objection(
            "the log of "
                + name(pair.peer)
                + " has another history; give the members their latest directories, or recover the group from the right replica",
            Runbook.STALE_DIRECTORY);
      }
    }
    for (LogSummary each : leader == null ? all.values() : List.of(own)) {
      // Resuming would drop a write that is known to be committed, and reuse its index.
      if (each.needed() > furthest.last().id().index()) {
        return new Objection(
            "the %s of %s has the committed entry %s, but the voters' logs end at %s; give the voters their latest directories, or else %s"
                .formatted(
                    each.needed() > each.commit() ? "database" : "log",
                    name(each),
                    each.needed(),
                    furthest.last().id().index(),
                    each.needed() > each.commit()
                        ? "recover the group from that database, or restore an older database"
                        : "recover the group"));
      }
    }
    return null;
  }

  private @Nullable Objection missingAnswer() {
    Membership members = latest.members();
    if (hasIntactQuorum(latest, false)) {
      return new Objection("the intact voters have not elected a leader yet");
    }
    // Otherwise the voters may be others than this configuration says, and none of it would know.
    Set<Long> awaited = new TreeSet<>(isSettled(latest) && !isSoleVoter() ? Set.of() : hosts);
    awaited.removeAll(all.keySet());
    for (Member member : members.members()) {
      LogSummary voter = all.get(member.id());
      // A majority is not enough: the silent voter may be the last that holds a committed entry.
      if (members.isVoter(member.id())
          && (voter == null || !member.memberId().matches(voter.host()))) {
        awaited.add(member.id());
      }
    }
    return awaited.isEmpty()
        ? null
        : new Objection(
            "it needs the logs of members "
                + awaited.stream().map(MemberId::text).toList()
                + "; start them on their own directories, or recover the group if those are lost",
            Runbook.NO_QUORUM);
  }

  /** The log that covers all that this replica may have acknowledged. */
  private LogSummary furthest() {
    return leader != null || !isSettled(latest)
        ? latest
        : all.values().stream()
            .filter(each -> latest.members().isVoter(each.host().id()))
            .max(BY_LOG)
            .orElse(latest);
  }

  /**
   * An uncommitted entry may differ from a committed one, unless its log is the one to be elected.
   */
  private boolean conflicts(Pair pair, LogSummary furthest) {
    LogSummary peer = pair.peer;
    if (!peer.founding().isNone()
        && !own.founding().isNone()
        && !peer.founding().equals(own.founding())) {
      return !own.founding().supersedes(peer.founding());
    }
    return peer.isForked()
        || pair.own.isForked()
        || (peer.differs() && (peer.commit() >= own.commit() || peer.equals(furthest)))
        || (pair.own.differs() && (own.commit() >= peer.commit() || own.equals(furthest)));
  }

  private static String name(LogSummary log) {
    return "member " + MemberId.text(log.host().id());
  }

  Withdrawals.Permit permit() {
    long term = all.values().stream().mapToLong(LogSummary::term).max().orElseThrow();
    return new Withdrawals.Permit(term + TERM_GAP, furthest().last().id());
  }

  /** The hosts whose answers matter, as far as is known. */
  Set<Long> hostsToAsk() {
    Set<Long> ids = new TreeSet<>();
    Stream.of(own, latest)
        .forEach(log -> log.members().members().forEach(member -> ids.add(member.id())));
    if (ids.isEmpty()
        || isSoleVoter()
        || !isSettled(latest)
        || (leader == null && missingAnswer() == null)) {
      ids.addAll(hosts);
    }
    ids.remove(own.host().id());
    return ids;
  }
}
