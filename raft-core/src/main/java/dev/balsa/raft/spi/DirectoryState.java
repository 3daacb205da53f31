// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import static dev.balsa.raft.model.GatedFeature.MEMBER_REPLACEMENT;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a host keeps about its data directory, outside the log: whether the directory can be
 * trusted, and which starts it descends from. A {@link LogEngine} only stores it. Immutable.
 */
@NullMarked
public final class DirectoryState {
  /** How many boot marks are kept. */
  public static final int MAX_BOOT_MARKS = 4_096;

  /** The state of a member's first directory before its first start. */
  public static final DirectoryState NEW = new DirectoryState(new Fields());

  /**
   * A promise of this member never to apply an entry.
   *
   * @param isDecided whether the group's decision to skip it is known to be committed
   */
  public record Skip(long group, SkipId entry, boolean isDecided) {}

  /**
   * What a group on the heap has answered since its snapshot, as of a clean stop.
   *
   * @param founding the id of the group's founding
   * @param build a hash of the build that has run
   * @param first the index of the first entry that {@code hash} covers
   * @param last that of the last one
   */
  public record Results(long group, long founding, long build, long first, long last, long hash) {}

  /** The values of a state; changed only while a new state is being made. */
  private static final class Fields {
    @Nullable HandshakeRefusal refusal;
    String finding = "";
    boolean isRepairable = true;
    boolean needsProof;
    boolean isReplacement;
    boolean wasRefused;
    boolean wasOutdated;
    boolean isRestoring;
    boolean lacksLastWrite;
    final TreeSet<Long> withdrawnGroups = new TreeSet<>();
    List<Skip> skips = List.of();
    List<Results> results = List.of();
    final TreeSet<Long> formerGroups = new TreeSet<>();
    final TreeSet<Long> supersededGroups = new TreeSet<>();
    final TreeMap<Long, Long> bootMarks = new TreeMap<>();
  }

  private final Fields fields;

  private DirectoryState(Fields fields) {
    this.fields = fields;
  }

  private DirectoryState with(Consumer<Fields> change) {
    Fields next = new Fields();
    next.refusal = fields.refusal;
    next.finding = fields.finding;
    next.isRepairable = fields.isRepairable;
    next.needsProof = fields.needsProof;
    next.isReplacement = fields.isReplacement;
    next.wasRefused = fields.wasRefused;
    next.wasOutdated = fields.wasOutdated;
    next.isRestoring = fields.isRestoring;
    next.lacksLastWrite = fields.lacksLastWrite;
    next.withdrawnGroups.addAll(fields.withdrawnGroups);
    next.skips = fields.skips;
    next.results = fields.results;
    next.formerGroups.addAll(fields.formerGroups);
    next.supersededGroups.addAll(fields.supersededGroups);
    next.bootMarks.putAll(fields.bootMarks);
    change.accept(next);
    return new DirectoryState(next);
  }

  /** Why no group may use this directory; null if they may. */
  public @Nullable HandshakeRefusal refusal() {
    return fields.refusal;
  }

  /** What led to the {@link #refusal} or the {@link #withdrawnGroups}, for people. */
  public String finding() {
    return fields.finding;
  }

  /** False if the peer that refused this directory said that it accepts no replacement either. */
  public boolean isRepairable() {
    return fields.isRepairable;
  }

  /** The same, but not {@linkplain #isRepairable repairable}. */
  public DirectoryState unrepairable() {
    return with(next -> next.isRepairable = false);
  }

  /**
   * Whether the log must stay in place despite the {@link #refusal}, because peers have not yet
   * shown that its groups have gone on without it.
   */
  public boolean needsProof() {
    return fields.needsProof;
  }

  /** The same, stating {@link #needsProof}. */
  public DirectoryState needingProof(boolean needsProof) {
    return with(next -> next.needsProof = needsProof);
  }

  /**
   * Whether a peer refused this directory before any group had bound it. It then founds a group
   * only together with all other founders.
   */
  public boolean wasRefused() {
    return fields.wasRefused;
  }

  /** The same, but it {@link #wasRefused}. */
  public DirectoryState onceRefused() {
    return with(next -> next.wasRefused = true);
  }

  /**
   * The groups whose replica here comes from a second, accidental founding, and must not serve. A
   * negative number is a hash that stands for a replica whose founding has been replaced.
   */
  public SortedSet<Long> supersededGroups() {
    return Collections.unmodifiableSortedSet(fields.supersededGroups);
  }

  /** The same with exactly these {@link #supersededGroups}. */
  public DirectoryState superseded(Collection<Long> groups) {
    return with(
        next -> {
          next.supersededGroups.clear();
          next.supersededGroups.addAll(groups);
        });
  }

  /**
   * The groups whose replica must compare its log with its peers' before it takes part again. Used
   * from feature level 3; an engine stores them and the {@link #finding} also without a {@link
   * #refusal}.
   */
  public SortedSet<Long> withdrawnGroups() {
    return Collections.unmodifiableSortedSet(fields.withdrawnGroups);
  }

  /** The same with exactly these {@link #withdrawnGroups} and this {@link #finding}. */
  public DirectoryState withdrawing(Collection<Long> groups, String found) {
    return with(
        next -> {
          next.withdrawnGroups.clear();
          next.withdrawnGroups.addAll(groups);
          next.lacksLastWrite &= !groups.isEmpty();
          next.finding = found;
        });
  }

  /**
   * Whether this directory stayed in use after a {@link #refusal}, so that it may have forgotten
   * whole groups.
   */
  public boolean wasOutdated() {
    return fields.wasOutdated;
  }

  /** The same without a {@link #refusal}, but it {@link #wasOutdated}. */
  public DirectoryState onceOutdated() {
    return with(
        next -> {
          next.refusal = null;
          next.needsProof = false;
          next.wasOutdated = true;
        });
  }

  /**
   * Whether the log was opened without its broken last write. Its replicas then resume only with an
   * intact quorum, or through a recovery. It ends when the last of them is no longer withdrawn.
   */
  public boolean lacksLastWrite() {
    return fields.lacksLastWrite;
  }

  /** The same, with {@link #lacksLastWrite}. */
  public DirectoryState lackingLastWrite() {
    return with(next -> next.lacksLastWrite = true);
  }

  /** Whether the restore of a backup has begun here and not ended, so that no host may start. */
  public boolean isRestoring() {
    return fields.isRestoring;
  }

  /** The same, stating {@link #isRestoring}. */
  public DirectoryState restoring(boolean isRestoring) {
    return with(next -> next.isRestoring = isRestoring);
  }

  /** The entries that this member must not apply. An engine must store them with the rest. */
  public List<Skip> skips() {
    return fields.skips;
  }

  /** The same with exactly these {@link #skips}. */
  public DirectoryState skipping(Collection<Skip> skips) {
    return with(next -> next.skips = List.copyOf(skips));
  }

  /** At most one for each group. Without them, another build's replay is not checked. */
  public List<Results> results() {
    return fields.results;
  }

  /** The same with exactly these {@link #results}. */
  public DirectoryState withResults(Collection<Results> results) {
    return with(next -> next.results = List.copyOf(results));
  }

  /** Whether the member had another directory before this one. */
  public boolean isReplacement() {
    return fields.isReplacement;
  }

  /** The groups in which an earlier directory may have voted, as far as they are known. */
  public SortedSet<Long> formerGroups() {
    return Collections.unmodifiableSortedSet(fields.formerGroups);
  }

  /** The {@linkplain LogIdentity#bootMark marks} of the latest starts, by boot epoch. */
  public SortedMap<Long, Long> bootMarks() {
    return Collections.unmodifiableSortedMap(fields.bootMarks);
  }

  /** The same with this {@link #refusal} and {@link #finding}. */
  public DirectoryState refused(HandshakeRefusal reason, String found) {
    return with(
        next -> {
          next.refusal = reason;
          next.finding = found;
        });
  }

  /** The same as a replacement, with these {@link #formerGroups} added. */
  public DirectoryState replacing(Collection<Long> groups) {
    return with(
        next -> {
          next.isReplacement = true;
          next.formerGroups.addAll(groups);
        });
  }

  /** The same with these {@link #bootMarks} added, and the oldest dropped beyond the limit. */
  public DirectoryState started(Map<Long, Long> marks) {
    return with(
        next -> {
          next.bootMarks.putAll(marks);
          while (next.bootMarks.size() > MAX_BOOT_MARKS) {
            next.bootMarks.pollFirstEntry();
          }
        });
  }

  /**
   * As {@link #obstacleToRepair}, for this directory's readable logs. Once a peer has bound the id
   * to another directory, the founders in a log that never had a leader are out of date.
   */
  public @Nullable String obstacleToSettingAside(long self, Map<Long, Membership> groups) {
    Map<Long, Membership> current = new TreeMap<>(groups);
    if (refusal() == HandshakeRefusal.WRONG_INCARNATION) {
      current.values().removeIf(membership -> membership.id().index() == 0);
    }
    return obstacleToRepair(self, current);
  }

  /**
   * Why peers could not repair a member whose groups last had these configurations, for people;
   * null if they may. Such a member's files must stay where they are.
   */
  public static @Nullable String obstacleToRepair(long self, Map<Long, Membership> groups) {
    boolean hasLevelZero = false;
    boolean hasLevelOne = false;
    for (Map.Entry<Long, Membership> group : new TreeMap<>(groups).entrySet()) {
      Membership membership = group.getValue();
      if (membership.isSoleVoter(self)) {
        return "member "
            + MemberId.text(self)
            + " is the only voter of group "
            + group.getKey()
            + ", so no peer can repair it. Keep what is readable with 'wal force-membership DIR --accept-data-loss', or restore a backup; if the group has other voters by now, move the directory away and join it again with an empty one. With shards, join so and restore only this one: forcing gives up the other hosts' shards";
      }
      // The level of a new group is not decided until its members are bound.
      hasLevelZero |=
          !MEMBER_REPLACEMENT.isOn(membership.featureLevel())
              && membership.members().stream().anyMatch(each -> each.memberId().incarnation() != 0);
      hasLevelOne |= MEMBER_REPLACEMENT.isOn(membership.featureLevel());
    }
    return hasLevelZero && !hasLevelOne
        ? "repair needs feature level 1, and this directory was last at level 0; if the level has been"
            + " raised since, move the directory away and start the member with an empty one"
        : null;
  }
}
