// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import static dev.balsa.raft.model.GatedFeature.MEMBER_REPLACEMENT;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.disk.DiskContents;
import dev.balsa.raft.spi.StateLostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Knows whether a cluster with repair on has to recover by itself: a quorum keeps its term, vote
 * and entry identities, and all data that is needed survives on one of those voters. It goes by the
 * injected faults and the disks, never by what members report.
 */
@NullMarked
public record RepairOracle(World<?> world) {
  /** Whether all data that these members need survives on those of them that may supply it. */
  boolean dataSurvives(LongPredicate members, LongPredicate suppliers) {
    return world.members().stream().noneMatch(member -> member.disk().data().isPending())
        || dataSurvives(contentsOf(members), suppliers);
  }

  private Map<Long, DiskContents> contentsOf(LongPredicate members) {
    Map<Long, DiskContents> disks = new TreeMap<>();
    for (SimulatedMember<?> member : world.members()) {
      DiskContents found = members.test(member.id()) ? member.disk().data().contents() : null;
      if (found != null) {
        disks.put(member.id(), found);
      }
    }
    return disks;
  }

  private boolean dataSurvives(Map<Long, DiskContents> disks, LongPredicate suppliers) {
    List<DiskContents> sources = new ArrayList<>();
    disks.forEach(
        (id, disk) -> {
          if (suppliers.test(id)) {
            sources.add(disk);
          }
        });
    for (DiskContents disk : disks.values()) {
      EntryId snapshot = disk.log().snapshot().id();
      if (!disk.hasSnapshot() && sources.stream().noneMatch(source -> source.reaches(snapshot))) {
        return false;
      }
      for (EntryId entry : disk.corrupt()) {
        if (!disk.unfinished().contains(entry)
            && sources.stream().noneMatch(source -> source.supplies(entry))) {
          return false;
        }
      }
    }
    return true;
  }

  /** Whether this member's disk may come to hold that. */
  public boolean allows(long id, DiskContents after) {
    Map<Long, DiskContents> disks = contentsOf(world::isSound);
    disks.put(id, after);
    LongPredicate suppliers = each -> world.isSound(each) && world.operator().staysVoter(each);
    if (world.mustRecover() && !dataSurvives(disks, suppliers)) {
      world.marks().withhold(Withheld.LAST_COPY);
      return false;
    }
    if (Quorums.isQuorum(
        world.configuration(), each -> disks.containsKey(each) && !disks.get(each).isIntact())) {
      world.marks().on(Situation.QUORUM_CORRUPT);
    }
    return true;
  }

  /**
   * Whether peers could replace this member's directory. That needs feature level 1 and another
   * voter, also by the member's own log; and peers must know which directory is the member's.
   */
  public boolean isReplaceable(SimulatedMember<?> member) {
    return isReplaceableBy(world.configuration(), member.id())
        && isReplaceableBy(lastConfigurationOf(member), member.id());
  }

  /** A repaired member that was removed and added again abstains until it receives that entry. */
  boolean knowsItsBinding(SimulatedMember<?> member) {
    return !member.observed().isLater() || lastConfigurationOf(member).contains(member.id());
  }

  private static boolean isReplaceableBy(Membership membership, long id) {
    Member named = membership.member(id);
    return MEMBER_REPLACEMENT.isOn(membership.featureLevel())
        && named != null
        && named.memberId().incarnation() != 0
        && !membership.voters().equals(IdSet.of(id));
  }

  /**
   * Whether the member cannot know that peers could replace it: a fault has destroyed the
   * configuration that allows it, and no snapshot had that one yet.
   */
  boolean hasLostProofOfReplaceability(SimulatedMember<?> member, Exception failure) {
    MemberLog log = member.observed().acknowledged();
    if (log == null
        || !member.disk().isDoubtful()
        || !(failure.getCause() instanceof StateLostException lost)) {
      return false;
    }
    SnapshotMetadata readable = lost.configurations().get(Observed.GROUP);
    return readable != null
        && readable.index() >= log.snapshot().index()
        && readable.index() < lastConfigurationOf(member).id().index()
        && (!MEMBER_REPLACEMENT.isOn(readable.membership().featureLevel())
            || readable.membership().isSoleVoter(member.id()));
  }

  /** The last one in the member's log that it has stored as committed. */
  private static Membership lastConfigurationOf(SimulatedMember<?> member) {
    MemberLog log = member.observed().acknowledged();
    if (log == null) {
      return Membership.NONE;
    }
    for (long index = log.hardState().commit(); index > log.snapshot().index(); index--) {
      Entry entry = log.entry(index);
      if (entry != null && entry.type() == EntryType.CONFIGURATION) {
        return MembershipCodec.decode(entry.id(), entry.data());
      }
    }
    return log.snapshot().membership();
  }
}
