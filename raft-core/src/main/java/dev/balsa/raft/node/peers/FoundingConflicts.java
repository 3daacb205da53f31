// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports groups that have met another founding of themselves, and stops a replica whose own
 * founding is the accident. Where neither side can know, both stay up, so that members that return
 * with the real data can form their quorum again.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class FoundingConflicts {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** For how many election timeouts a conflict is shown after the other founding's last message. */
  private static final int LINGER_ELECTIONS = 10;

  private static final String COMPARE =
      "Stop the members, and find the founding to keep with 'wal compare'. ";
  private static final String REPLACE =
      "Give the members of the other one their real directories. If those are gone, save their writes with 'wal export', then move the data directory away and start empty, or delete"
          + " that group and readmit it. Add replicas to an existing group with join(...), not"
          + " with group(...) or bootstrap(...)";

  private static final String SOLE_FOUNDER_REMEDY =
      "This member has founded it alone on an empty directory, and the real cluster lacks the writes that it has acknowledged since. It serves nothing and keeps its files. Save those writes with 'wal export', and move the directory away. Then start it on its real directory or an empty one, with balsa.join in place of balsa.members, or join(...) in place of bootstrap(...)";
  private static final String EITHER_SIDE_REMEDY =
      "Most likely it was founded by members with empty directories, so it serves nothing and keeps its files. Check with 'wal compare'. If this directory is the accident, mount the real one, or move it away and start an empty one with join(...); nothing needs forcing while the real members have a quorum. If it holds the real data, stop the other founding's members and run 'wal reinstate' on it";

  private record Conflict(
      Runbook problem, String description, BooleanSupplier holds, boolean isFinal) {}

  private final HostContext context;
  private final LongPredicate isBoundByAnyGroup;
  private final long lingerNanos;
  private final Map<Long, Conflict> conflicts = new ConcurrentHashMap<>();

  FoundingConflicts(HostContext context, LongPredicate isBoundByAnyGroup) {
    this.isBoundByAnyGroup = isBoundByAnyGroup;
    this.context = context;
    this.lingerNanos =
        LINGER_ELECTIONS * context.options.tick().toNanos() * context.options.electionTicks();
    context.metrics.foundingConflicts.readFrom(
        () -> conflicts.keySet().stream().filter(group -> !of(group).isEmpty()).count());
  }

  /** A founding id. The incarnation and the boot mark are random, and a simulation replays them. */
  public static long draw(MemberId self, long bootEpoch, long bootMark, long group) {
    long id = 0;
    for (long part : new long[] {self.incarnation(), bootMark, bootEpoch, group}) {
      id = (id ^ part) * 0x9e3779b97f4a7c15L;
      id ^= id >>> 29;
    }
    return id == 0 ? 1 : id;
  }

  /** Whether this very directory has founded all its groups, and knows no other member in any. */
  boolean isLoneFounder(Collection<? extends PeerGroup> groups) {
    return !groups.isEmpty()
        && !context.directory.state().isReplacement()
        && groups.stream()
            .allMatch(group -> group.membership().members().size() == 1 && isFoundedHere(group))
        && groups.size() >= context.directory.withdrawals().storedGroups().size();
  }

  private boolean isFoundedHere(PeerGroup group) {
    Founding founding = group.membership().founding();
    Map<Long, Long> starts = new TreeMap<>(context.directory.state().bootMarks());
    starts.putIfAbsent(1L, 0L); // a start without a mark is not recorded
    starts.put(context.identity.bootEpoch(), context.identity.bootMark());
    return founding.index() == 1
        && starts.entrySet().stream()
            .anyMatch(
                start ->
                    founding.id()
                        == draw(
                            context.identity.member(),
                            start.getKey(),
                            start.getValue(),
                            group.id()));
  }

  /** The current conflict of this group, with its remedy; empty if there is none. */
  public String of(long group) {
    Conflict conflict = current(group);
    return conflict == null ? "" : conflict.description;
  }

  /** The kind of that conflict; null if there is none. */
  public @Nullable Runbook problemOf(long group) {
    Conflict conflict = current(group);
    return conflict == null ? null : conflict.problem;
  }

  private @Nullable Conflict current(long group) {
    Conflict conflict = conflicts.isEmpty() ? null : conflicts.get(group);
    return conflict != null && conflict.holds.getAsBoolean() ? conflict : null;
  }

  /** The group has left the host. */
  void forget(long group) {
    conflicts.remove(group);
  }

  /** Logs and shows a conflict, which ends unless it is reported again. */
  void report(long group, Runbook problem, String finding) {
    long seenAtNanos = context.clock.nanoTime();
    BooleanSupplier isRecent = () -> context.clock.nanoTime() - seenAtNanos < lingerNanos;
    show(group, new Conflict(problem, finding + problem.reference(), isRecent, false));
  }

  /** Logs a conflict, and shows it in preference to later ones for as long as it holds. */
  void reportWhile(BooleanSupplier holds, long group, Runbook problem, String finding) {
    show(group, new Conflict(problem, finding + problem.reference(), holds, true));
  }

  private void show(long group, Conflict seen) {
    if (seen.isFinal || of(group).isEmpty()) {
      LOG.error("member {}: group {}: {}", context.identity.member(), group, seen.description);
    }
    conflicts.merge(
        group, seen, (known, now) -> known.isFinal && known.holds.getAsBoolean() ? known : now);
  }

  /** A member of another, committed founding has sent a message on this route. */
  public void onMessage(PeerGroup group, Route route) {
    Founding own = group.membership().founding();
    String description =
        "the group was founded twice: member "
            + route.from()
            + " belongs to founding "
            + route.founding()
            + ", and this member to founding "
            + own
            + ". They refuse each other. "
            + COMPARE
            + REPLACE;
    report(group.id(), Runbook.TWO_FOUNDINGS, description);
    if (!route.to().matches(context.identity.member())
        && !isBoundByAnyGroup.test(route.from().id())
        && isAccident(group, route.from().id())) {
      context.directory.suspendFor(() -> supersede(group, route.from().id()));
    }
  }

  /**
   * Whether this replica's founding is the accident, given that the peer's has bound this member's
   * id to another directory. It is if it has never had that peer, and lacks a voter altogether.
   */
  static boolean isAccident(PeerGroup group, long peer) {
    Membership membership = group.membership();
    Member known = membership.member(peer);
    return !group.isOut()
        && !membership.founding().isNone()
        && (known == null || !isBound(known))
        && membership.members().stream()
            .anyMatch(each -> membership.isVoter(each.id()) && !isBound(each));
  }

  private static boolean isBound(Member member) {
    return member.memberId().incarnation() != 0;
  }

  /** Stops this replica for good, and keeps its files. Waits for the disk. */
  void supersede(PeerGroup group, long peer) {
    if (group.isOut()) {
      return;
    }
    PeerRefusalException reason =
        superseded(
            "the group was founded twice: member "
                + MemberId.text(peer)
                + " holds another founding, and this one ("
                + group.membership().founding()
                + ") has never had that member",
            group.membership());
    conflicts.put(
        group.id(),
        new Conflict(Runbook.TWO_FOUNDINGS, String.valueOf(reason.getMessage()), () -> true, true));
    // Or a restart would serve again whenever that peer is unreachable.
    context.directory.setSuperseded(group.id(), true);
    group.health().fail("it was founded twice", reason);
  }

  /** Refuses to start a replica that was stopped in an earlier run. */
  public void requireNotSuperseded(long group, Membership members) {
    if (context.directory.state().supersededGroups().contains(group)) {
      throw superseded(
          "group " + group + " was founded twice, and this replica was stopped for that", members);
    }
  }

  private static PeerRefusalException superseded(String finding, Membership members) {
    // A founding of one member is stopped only by a peer that knows that member's earlier
    // directory.
    String remedy = members.members().size() == 1 ? SOLE_FOUNDER_REMEDY : EITHER_SIDE_REMEDY;
    return new PeerRefusalException(
        HandshakeRefusal.WRONG_CLUSTER,
        finding + ". " + remedy + Runbook.TWO_FOUNDINGS.reference());
  }
}
