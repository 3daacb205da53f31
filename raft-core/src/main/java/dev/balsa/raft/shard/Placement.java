// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The catalog's row for one shard. It is stored with a derived codec, so its components cannot
 * change.
 *
 * @param operation the catalog index at which the latest operation began. Reports name it, so that
 *     a late one is ignored
 * @param move the latest move, also after it has ended
 * @param isAdopted whether the group existed before the shard
 * @param confirmed the hosts whose stored group with this id is known to be this shard
 * @param obsolete the hosts that must delete their replica, each with the operation that decided it
 */
@NullMarked
record Placement(
    long operation,
    Phase phase,
    List<Long> replicas,
    Move move,
    Map<Long, Long> obsolete,
    boolean isAdopted,
    Set<Long> confirmed,
    int version,
    String problem) {
  /**
   * {@code incarnation} is the target's, and 0 until it has started its replica. In a resize,
   * {@code from} is 0 to add a replica, and {@code to} is 0 to remove one.
   */
  record Move(long from, long to, long incarnation) {
    static final Move NONE = new Move(0, 0, 0);

    List<Long> applyTo(List<Long> hosts) {
      return Stream.concat(hosts.stream(), Stream.of(to))
          .filter(host -> host != from && host != 0)
          .sorted()
          .toList();
    }

    String describe() {
      return "moving" + (from == 0 ? "" : " from host " + from) + (to == 0 ? "" : " to host " + to);
    }
  }

  boolean isMoving() {
    return phase != Phase.CREATING && phase != Phase.READY && phase != Phase.DELETED;
  }

  boolean hasMoved(long from, long to) {
    return replicas.contains(to) && !replicas.contains(from);
  }

  /** Whether the last move has ended, but a restore has taken back its target's promotion. */
  boolean lacksPromotion(Membership members) {
    return replicas.contains(move.to)
        && members.learners().contains(move.to)
        && !members.member(move.to).autoPromote();
  }

  /** The hosts that run a replica. */
  List<Long> hosts() {
    return isMoving() && move.to != 0
        ? Stream.concat(replicas.stream(), Stream.of(move.to)).toList()
        : replicas;
  }

  /**
   * The hosts that take requests. The source stops early, so that its last requests can finish; but
   * it serves again if its removal has to wait.
   */
  List<Long> servers() {
    if (phase != Phase.REMOVING) {
      return replicas;
    }
    return problem.isEmpty() ? afterMove() : hosts();
  }

  List<Long> afterMove() {
    return move.applyTo(replicas);
  }

  Placement in(Phase next) {
    return with(operation, next, move);
  }

  Placement with(long nextOperation, Phase next, Move nextMove) {
    return new Placement(
        nextOperation, next, replicas, nextMove, obsolete, isAdopted, confirmed, version, "");
  }

  Placement withStatus(int nextVersion, String nextProblem) {
    return new Placement(
        operation, phase, replicas, move, obsolete, isAdopted, confirmed, nextVersion, nextProblem);
  }

  Placement confirmedOn(List<Long> hosts) {
    Set<Long> more = new TreeSet<>(confirmed);
    more.addAll(hosts);
    return new Placement(
        operation, phase, replicas, move, obsolete, isAdopted, more, version, problem);
  }

  /**
   * Whether a group with this configuration can be the shard, and not another group with its id.
   */
  boolean owns(long host, Membership members) {
    return confirmed.contains(host)
        || members.members().isEmpty()
        || members.members().stream()
            .anyMatch(each -> Members.addressOf(each).equals(Members.sharedAddress(each.id())));
  }

  /** Ends the operation. Replicas on hosts other than {@code kept} become obsolete. */
  Placement ended(Phase next, List<Long> kept) {
    Map<Long, Long> more = new TreeMap<>(obsolete);
    hosts().stream()
        .filter(host -> !kept.contains(host))
        .forEach(host -> more.put(host, operation));
    return new Placement(operation, next, kept, move, more, isAdopted, confirmed, version, "");
  }

  Placement withoutObsolete(long host) {
    Map<Long, Long> rest = new TreeMap<>(obsolete);
    rest.remove(host);
    Set<Long> others = new TreeSet<>(confirmed);
    others.remove(host);
    return new Placement(operation, phase, replicas, move, rest, isAdopted, others, version, "");
  }
}
