// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import static dev.balsa.raft.node.context.GroupHealth.CATALOG_GROUP;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.peers.FoundingNote.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares foundings with other hosts, {@linkplain Fences fences} the superseded replicas here, and
 * reports those of peers. The groups' own messages are not enough: a removed host is refused before
 * it can send one, a group may sleep, and its successor may have moved to other hosts.
 *
 * <p>So {@link FoundingNote}s travel in each handshake and in its refusal. A handshake holds only a
 * few, and a host with recovered groups sends the rest once connected. A host whose catalog is out
 * of order keeps asking, because nothing else would inform it.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class Successors {

  /** Earlier releases read at most 1 KiB of a handshake. */
  private static final int MAX_IN_HANDSHAKE = 12;

  private static final int MAX_NOTES = 4_096;

  /** For how many election timeouts the catalog must be led before it can lift a fence. */
  private static final int SETTLING_ELECTIONS = 3;

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupTable<?> groups;
  private final Fences fences;
  private final long electionNanos;

  /** By shard: what this host's catalog records. */
  private final Map<Long, FoundingNote> recorded = new ConcurrentSkipListMap<>();

  /** Peers' notes on groups that did not run here; they may be about to start. */
  private final Map<Long, FoundingNote> early = new ConcurrentSkipListMap<>();

  /** The peers that have connected, and have not answered this host's notes. */
  private final Set<Long> uninformed = new ConcurrentSkipListSet<>();

  private final AtomicLong rounds = new AtomicLong();
  private final AtomicLong nextRoundNanos;
  private volatile long unsettledAtNanos;

  Successors(HostContext context, PeerDirectory peers, GroupTable<?> groups) {
    this.context = context;
    this.peers = peers;
    this.groups = groups;
    this.fences = new Fences(context, peers.conflicts(), groups);
    this.electionNanos = context.options.electionTicks() * context.options.tick().toNanos();
    this.unsettledAtNanos = context.clock.nanoTime();
    this.nextRoundNanos = new AtomicLong(unsettledAtNanos);
  }

  /** See {@code RunningHost.recordFounding}. */
  public void record(long shard, Founding founding, boolean isDeleted) {
    if (founding.isNone()) {
      recorded.remove(shard);
    } else {
      recorded.put(
          shard, new FoundingNote(shard, founding, isDeleted ? Kind.DELETED : Kind.RECORDED));
    }
  }

  /** Whether the catalog records this shard as a copy of another. */
  public boolean isCopy(long shard) {
    FoundingNote note = recorded.get(shard);
    return note != null && note.founding().isCopy();
  }

  /** Whether a replica that starts with this founding has to be fenced. */
  public boolean onStart(long group, Founding own) {
    FoundingNote note = early.remove(group);
    FoundingNote record = recorded.get(group);
    // The old replicas of a restored shard start again to receive its state. Until its leader
    // reaches them, they could elect one of their own and acknowledge writes that are then lost.
    if (record != null && record.founding().supersedes(own)) {
      fences.add(
          group,
          own,
          "the catalog records the later founding %s, as is expected after a restore or a recovery until the new state has arrived"
              .formatted(record.founding()));
      return true;
    }
    boolean isFenced = fences.isStored(group, own) || (note != null && note.ends(own));
    if (isFenced) {
      fences.add(group, own, "a peer has shown that founding " + own + " has ended");
    }
    return isFenced;
  }

  // ---------------------------------------------------------------- what this host states

  /** The notes for a handshake. */
  List<Long> greeting() {
    List<FoundingNote> all = replicas().toList();
    // A peer that refuses this host learns of a successor in no other way.
    Stream<FoundingNote> recovered =
        rotated(all.stream().filter(FoundingNote::mayEndAny).toList()).limit(MAX_IN_HANDSHAKE - 4);
    return encode(Stream.concat(recovered, rotated(all)), MAX_IN_HANDSHAKE);
  }

  /** The notes for a refused peer, whose handshake may have named only some of its replicas. */
  List<Long> refusal(List<Long> theirs) {
    Stream<FoundingNote> known = Stream.concat(replicas(), records().values().stream());
    Stream<FoundingNote> ending = rotated(known.filter(FoundingNote::mayEndAny).toList());
    return encode(Stream.concat(differing(theirs), ending), MAX_NOTES);
  }

  private Stream<FoundingNote> differing(List<Long> theirs) {
    Map<Long, FoundingNote> records = records();
    return FoundingNote.decode(theirs).stream()
        .flatMap(
            note ->
                Stream.concat(
                        Stream.ofNullable(replica(note.group())),
                        Stream.ofNullable(records.get(note.group())))
                    .filter(own -> own.mayEndAny() || !own.founding().equals(note.founding())));
  }

  /** The catalog's own founding comes first, so that a peer can rank its records. */
  private List<Long> encode(Stream<FoundingNote> notes, int limit) {
    Stream<FoundingNote> catalog = Stream.ofNullable(replica(CATALOG_GROUP));
    return FoundingNote.encode(Stream.concat(catalog, notes).distinct().limit(limit).toList());
  }

  /** From another place each time, so that a limit leaves no note out for good. */
  private Stream<FoundingNote> rotated(List<FoundingNote> notes) {
    List<FoundingNote> copy = new ArrayList<>(notes);
    Collections.rotate(copy, Long.hashCode(rounds.incrementAndGet() * 0x9e3779b97f4a7c15L));
    return copy.stream();
  }

  private Stream<FoundingNote> replicas() {
    return groups.ids().stream().flatMap(id -> Stream.ofNullable(replica(id)));
  }

  private @Nullable FoundingNote replica(long id) {
    PeerGroup group = groups.find(id);
    if (group == null) {
      return null;
    }
    Status status = group.status();
    Founding founding = status.membership().founding();
    return founding.isCommittedAt(status.hardState().commit())
        ? new FoundingNote(id, founding, Kind.REPLICA)
        : null;
  }

  /** A catalog without a leader may be the outdated side, so it states nothing. */
  private Map<Long, FoundingNote> records() {
    return isCatalogLed() ? recorded : Map.of();
  }

  private boolean isCatalogLed() {
    PeerGroup catalog = groups.find(CATALOG_GROUP);
    return catalog != null
        && !isCatalogOut()
        && !fences.contains(CATALOG_GROUP)
        && catalog.status().leader() != 0;
  }

  private boolean isCatalogOut() {
    PeerGroup catalog = groups.find(CATALOG_GROUP);
    return catalog != null && (catalog.isOut() || context.directory.hasFinding(CATALOG_GROUP));
  }

  // ---------------------------------------------------------------- what peers state

  /** A peer's notes, from a handshake that one side has refused or from any other contact. */
  void onNotes(long peer, List<Long> numbers, boolean isRefused) {
    List<FoundingNote> notes = FoundingNote.decode(numbers);
    FoundingNote ownCatalog = replica(CATALOG_GROUP);
    // The records of a superseded or unrelated catalog are about another history.
    boolean isCatalogRelated =
        ownCatalog != null
            && notes.stream()
                .anyMatch(note -> note.equals(ownCatalog) || endsCatalog(note, ownCatalog));
    for (FoundingNote note : notes) {
      // A catalog that is led stops this host's shards by itself, and knows best.
      if (note.kind() == Kind.REPLICA || (isCatalogRelated && !isCatalogLed())) {
        maybeFence(peer, note, isRefused);
      }
      if (note.kind() == Kind.REPLICA) {
        maybeReport(peer, note, isRefused);
      }
    }
  }

  private static boolean endsCatalog(FoundingNote note, FoundingNote own) {
    return note.group() == CATALOG_GROUP && note.ends(own.founding());
  }

  /** A group's message names another founding than the replica has. */
  void onRoute(long group, Route route) {
    FoundingNote note = new FoundingNote(group, route.founding(), Kind.REPLICA);
    maybeFence(route.from().id(), note, false);
    maybeReport(route.from().id(), note, false);
  }

  private void maybeFence(long peer, FoundingNote note, boolean isRefused) {
    FoundingNote own = replica(note.group());
    if (own == null) {
      if (isRefused && (early.containsKey(note.group()) || early.size() < MAX_NOTES)) {
        early.put(note.group(), note);
      }
    } else if (note.ends(own.founding())
        // Only a shard: the program may run a group of its own under that id.
        || (note.excludes(own.founding()) && recorded.containsKey(note.group()))) {
      String state =
          note.kind() == Kind.DELETED ? "was deleted" : "has founding " + note.founding();
      fence(own, "member " + MemberId.text(peer) + " shows that the group " + state);
    }
  }

  private void fence(FoundingNote own, String why) {
    unsettledAtNanos = context.clock.nanoTime();
    PeerGroup group = groups.find(own.group());
    if (group != null && !own.founding().equals(fences.all().get(own.group()))) {
      fences.add(own.group(), own.founding(), why);
      group.setSuperseded(own.founding(), true);
    }
  }

  private void maybeReport(long peer, FoundingNote theirs, boolean isRefused) {
    PeerGroup group = groups.find(theirs.group());
    FoundingNote own = replica(theirs.group());
    FoundingNote record = records().get(theirs.group());
    // A member of the successor is about to get its state, as in every recovery.
    boolean isOutside = isRefused || (group != null && !group.membership().contains(peer));
    if ((isOutside && own != null && own.ends(theirs.founding()))
        || (isRefused && record != null && record.ends(theirs.founding()))
        || (record != null && record.excludes(theirs.founding()))) {
      String finding =
          "member %s holds a superseded replica of group %s (founding %s). It stops serving unless it runs an earlier release; writes that it has acknowledged since are not in the current group. Shut that host down, or delete its replica"
              .formatted(MemberId.text(peer), theirs.group(), theirs.founding());
      report(group == null ? CATALOG_GROUP : group.id(), finding);
    }
  }

  private void report(long group, String finding) {
    peers.conflicts().report(group, Runbook.SUPERSEDED_REPLICA, finding);
  }

  /** What answers at the peer's address is in a cluster that was made out of this one offline. */
  void onRecoveredOffline(long peer, List<Long> numbers) {
    // A forced copy of another member may listen there, for example on a staging host.
    if (numbers.size() < 2 || numbers.get(0) != peer) {
      return;
    }
    MemberId forced = new MemberId(peer, numbers.get(1));
    if (isFoundedAgain(FoundingNote.decode(numbers.subList(2, numbers.size())))) {
      for (PeerGroup group : groups.all()) {
        FoundingNote own = replica(group.id());
        if (own != null && !group.isOut() && group.membership().binds(forced)) {
          fence(own, "member " + MemberId.text(peer) + " was forced into a new cluster");
        }
      }
    }
  }

  /** Setting addresses also changes the cluster id, but keeps the foundings and ends nothing. */
  private boolean isFoundedAgain(List<FoundingNote> theirs) {
    for (FoundingNote note : theirs) {
      FoundingNote own = replica(note.group());
      if (own != null) {
        return own.founding().id() != note.founding().id();
      }
    }
    return false;
  }

  /**
   * A member of the cluster that this one was made out of has tried to connect. Returns the numbers
   * for its refusal: this member's id and incarnation, and its notes.
   */
  List<Long> onFormerCluster() {
    String finding =
        "a member of the former cluster holds a superseded replica. After a forced recovery, shut"
            + " that host down; after 'wal set-addresses', give it the same addresses";
    groups.ids().stream().max(Long::compare).ifPresent(id -> report(id, finding));
    MemberId self = context.identity.member();
    return Stream.concat(Stream.of(self.id(), self.incarnation()), greeting().stream()).toList();
  }

  // ---------------------------------------------------------------- connected peers

  void onAccepted(long peer) {
    if (peers.addresses().containsKey(peer) && replicas().anyMatch(FoundingNote::mayEndAny)) {
      uninformed.add(peer);
      ask(peer);
    }
  }

  private void ask(long peer) {
    if (context.transport.isReachable(peer)) {
      List<FoundingNote> notes =
          replicas().filter(note -> isCatalogOut() || note.mayEndAny()).toList();
      send(peer, false, encode(rotated(notes), 4 * MAX_NOTES));
    }
  }

  void onMessage(MemberQuery message) {
    ByteBuffer in = ByteBuffer.wrap(message.payload());
    List<Long> numbers = Stream.generate(in::getLong).limit(in.remaining() / Long.BYTES).toList();
    onNotes(message.from(), numbers, false);
    if (message.isAnswer()) {
      uninformed.remove(message.from());
    } else {
      send(message.from(), true, encode(differing(numbers), MAX_NOTES));
    }
  }

  private void send(long peer, boolean isAnswer, List<Long> numbers) {
    ByteBuffer out = ByteBuffer.allocate(numbers.size() * Long.BYTES);
    numbers.forEach(out::putLong);
    Route route = new Route(context.identity.member(), new MemberId(peer, 0));
    context.transport.send(
        0, new MemberQuery(route, context.nextPollId(), isAnswer, Topics.FOUNDINGS, out.array()));
    context.transport.flush();
  }

  /** Called by each loop with each tick; acts once per election timeout. */
  void onTick(long now) {
    long due = nextRoundNanos.get();
    if (now - due < 0 || !nextRoundNanos.compareAndSet(due, now + electionNanos)) {
      return;
    }
    uninformed.retainAll(peers.addresses().keySet());
    (isCatalogOut() ? peers.addresses().keySet() : uninformed).forEach(this::ask);
    if (!isCatalogLed()) {
      unsettledAtNanos = now;
    }
    boolean isSettled = now - unsettledAtNanos >= SETTLING_ELECTIONS * electionNanos;
    fences.all().forEach((id, founding) -> review(id, founding, isSettled));
  }

  /** Ends the fence of a replica that was replaced, deleted, or reinstated in the catalog. */
  private void review(long id, Founding founding, boolean isCatalogSettled) {
    PeerGroup group = groups.find(id);
    FoundingNote own = replica(id);
    if (group == null) {
      if (context.storage.isDeleted(id)) {
        fences.remove(id, founding);
      }
    } else if (own != null && !own.founding().equals(founding)) {
      // Until then a crash would bring the fenced log back.
      if (group.status().durableIndex() >= own.founding().index()) {
        fences.remove(id, founding);
      }
    } else if (isCatalogSettled
        && Objects.equals(recorded.get(id), new FoundingNote(id, founding, Kind.RECORDED))) {
      fences.remove(id, founding);
      group.setSuperseded(founding, false);
    }
  }
}
