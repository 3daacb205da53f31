// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.ContractChecks;
import dev.balsa.raft.testkit.LogImage;
import dev.balsa.raft.testkit.SafetyViolation;
import dev.balsa.raft.testkit.TestNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One input to one member, carried out by a copy of its core, up to the point where it waits for
 * the world again; and the checks that need no other member.
 */
final class Turn {
  /** More Readys than that in a row are an endless loop. */
  private static final int MAX_READYS = 100;

  private final Bounds bounds;
  private final HostedNode node;
  private final FullLog disk;
  private final FullLog view;
  private final ArrayDeque<Ready> writes;
  private final ArrayDeque<Long> batches;
  private final TreeMap<EntryId, long[]> files;
  private final SpareDisk spare;
  private SnapshotFetch wanted;
  private final List<Message> sent = new ArrayList<>();
  private final List<ReadState> reads = new ArrayList<>();

  private Turn(Bounds bounds, Member before) {
    this.bounds = bounds;
    this.node = before.node().copy();
    this.disk = before.disk().copy();
    this.view = before.view().copy();
    this.writes = new ArrayDeque<>(before.writes());
    this.batches = new ArrayDeque<>(before.batches());
    this.files = new TreeMap<>(before.files());
    this.spare = before.spare();
    this.wanted = before.wanted();
  }

  /** A member that starts from this disk, with these snapshots on it. */
  private Turn(
      Bounds bounds, MemberId self, FullLog disk, Map<EntryId, long[]> files, SpareDisk spare) {
    this.bounds = bounds;
    this.spare = spare;
    this.disk = disk;
    this.view = disk.copy();
    this.writes = new ArrayDeque<>();
    this.batches = new ArrayDeque<>();
    this.files = new TreeMap<>(files);
    RaftConfig config =
        RaftConfig.builder(self)
            .bootEpoch(1)
            // But in a timed world, whoever campaigns is decided by the explorer, not by time.
            .preVote(bounds.isTimed())
            .checkQuorum(bounds.isTimed())
            .diskStallTicks(0)
            .electionTicks(bounds.isTimed() ? 2 : 1 << 20)
            .maxBytesPerAppend(bounds.bytesPerAppend())
            .build();
    LogImage found = disk.image();
    this.node = new HostedNode(config, found.recovered(), found.snapshot().index());
    // The check for lost entries would end the story of a broken promise early.
    if (bounds.checksPromises() || bounds.hasSuccessor()) {
      node.enableReplacement();
    }
    if (self.equals(Bounds.SUCCESSOR)) {
      node.startAsReplacement(false);
    }
    if (bounds.hasFoundingIds()) {
      // Like a random id, it differs between any two starts that found the group.
      long diskNumber = SpareDisk.isEmptied(self) ? 2 : 1;
      node.setFoundingId(self.id() << 8 | diskNumber << 4 | found.hardState().term());
    }
    if (disk.corrupt() != null) {
      Corruption.report(node, disk, bounds);
    }
  }

  /** What came of it: the member afterwards, not numbered yet, what it said, what it read. */
  record Outcome(Member after, List<Message> sent, List<ReadState> reads) {}

  /** A member of a new cluster. */
  static Outcome first(Bounds bounds, long id) {
    boolean isSuccessor = bounds.hasSuccessor() && id == bounds.members();
    MemberId self = isSuccessor ? Bounds.SUCCESSOR : TestNode.memberId(id);
    Turn turn = new Turn(bounds, self, emptyDisk(bounds, isSuccessor), Map.of(), SpareDisk.NONE);
    turn.settle(turn.node.status());
    return turn.outcome();
  }

  private static FullLog emptyDisk(Bounds bounds, boolean isSuccessor) {
    long[] voters = TestNode.ids(bounds.voters());
    // An emptied directory is started with the founders, and knows no incarnation.
    Membership founders =
        bounds.isUnbound() || isSuccessor ? TestNode.voters(voters) : TestNode.boundVoters(voters);
    SnapshotMetadata nothing =
        SnapshotMetadata.bootstrap(
            bounds.hasLeases()
                ? founders
                    .withFeatureLevel(LeaseReads.FEATURE_LEVEL)
                    .withLeaseReads(LeaseModel.FIRST)
                : founders.withFeatureLevel(bounds.hasSuccessor() ? 1 : 0));
    return new FullLog(new LogImage(HardState.EMPTY, nothing));
  }

  private static Turn crashed(Bounds bounds, Member before, int argument) {
    FullLog left = before.disk().copy();
    int kept = argument % Input.TORN;
    for (Ready ready : before.writes().subList(0, kept)) {
      left.write(ready.persist(), before.files());
    }
    if (argument >= Input.REORDERED) {
      Persist reordered = before.writes().get(kept).persist();
      left.write(reordered, before.files());
      left.corrupt(Corruption.firstCommand(reordered));
    } else if (argument >= Input.HARD_STATE_ONLY) {
      left.write(before.writes().get(kept).persist().hardState());
    } else if (argument >= Input.TORN) {
      Persist torn = before.writes().get(kept).persist();
      left.write(new Persist(torn.reset(), torn.entries(), null, null, true), before.files());
    }
    return new Turn(bounds, before.node().status().self(), left, before.files(), before.spare());
  }

  private static Turn swapped(Bounds bounds, Member before) {
    long id = before.node().status().self().id();
    SpareDisk old = before.spare();
    if (old.swaps() == 0) {
      FullLog returning = bounds.swapsOf(id) > 1 ? before.disk() : null;
      SpareDisk out = new SpareDisk(1, returning, before.files());
      return new Turn(bounds, SpareDisk.emptied(id), emptyDisk(bounds, false), Map.of(), out);
    }
    SpareDisk out = new SpareDisk(2, null, before.files());
    return new Turn(bounds, TestNode.memberId(id), old.log().copy(), old.files(), out);
  }

  /**
   * The input with this code happens.
   *
   * @param message what arrives, if something does
   * @param content what the snapshot stands for that is fetched, if one is
   * @throws SafetyViolation if what the member does contradicts Raft, whatever the others do
   */
  static Outcome of(Bounds bounds, Member before, int input, Message message, long[] content) {
    Turn turn;
    int argument = Input.argumentOf(input);
    boolean restarts = Input.of(input) == Input.CRASH || Input.of(input) == Input.SWAP;
    try {
      if (restarts) {
        turn =
            Input.of(input) == Input.CRASH
                ? crashed(bounds, before, argument)
                : swapped(bounds, before);
      } else {
        turn = new Turn(bounds, before);
        turn.apply(Input.of(input), argument, message, content);
      }
      turn.settle(restarts ? turn.node.status() : before.node().status());
      turn.checkAfter(before, restarts);
    } catch (IllegalStateException | IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new SafetyViolation("No Failure: the member stops: " + e);
    }
    Outcome outcome = turn.outcome();
    if (message instanceof Propose forwarded) {
      ForwardChecks.check(bounds, before, forwarded, outcome);
    }
    if (bounds.hasFoundingIds() && !restarts) {
      FoundingChecks.check(before, message, outcome);
    }
    return outcome;
  }

  private void apply(Input input, int argument, Message message, long[] content) {
    switch (input) {
      case RECEIVE -> node.step(message);
      case PERSIST -> {
        persist();
        while (!writes.isEmpty() && writes.peek().persist().isEmpty()) {
          persist();
        }
      }
      case APPLY -> node.onApplied(batches.poll());
      case CAMPAIGN -> node.campaign();
      case TICK -> node.tick();
      case PROPOSE ->
          propose(
              bounds.hasFoundingIds()
                  ? FoundingChecks.command(argument, node.status())
                  : command(argument));
      case READ -> node.readIndex(new RequestId(1, argument + 1));
      case CHANGE -> {
        if (bounds.leaseChange() != null) {
          node.proposeLeaseReads(bounds.leaseChange());
        } else {
          node.proposeMembership(bounds.change(argument));
        }
      }
      case COMPACT -> compact();
      case FETCH -> fetched(content);
      case TRANSFER -> node.transferLeadership(argument);
      case FORWARD -> node.forward(new RequestId(1, argument + 1), command(argument));
      case REPAIR -> repair(argument);
      case LIMIT -> {
        if (bounds.hasLeases()) {
          node.observeClock(
              LeaseModel.clockOf(node.status().self().id(), argument - LeaseModel.READING));
        } else {
          node.setInflightLimits(argument == 0 ? 1 : 512, argument == 0 ? 1 : 1 << 20);
        }
      }
      case CRASH, SWAP -> throw new AssertionError("ends the node");
    }
  }

  private void repair(int argument) {
    if (argument == 0) {
      node.restoreFromLeader();
    } else {
      Corruption.apply(argument, node, disk, view, bounds);
    }
  }

  private static List<byte[]> command(int number) {
    return List.of(new byte[] {(byte) ('a' + number)});
  }

  private void propose(List<byte[]> command) {
    boolean isHandingOver = node.status().transferee() != 0;
    if (node.propose(command).refusal() == null && isHandingOver) {
      throw new SafetyViolation("Transfer: takes a command while it hands over");
    }
  }

  /** The snapshot is a file before the log hears of it, and no crash takes it back. */
  private void compact() {
    long applied = node.status().appliedIndex();
    SnapshotMetadata snapshot = node.snapshotMetadata(applied);
    files.put(snapshot.id(), Arrays.copyOf(view.codes(), (int) applied));
    node.compact(snapshot, applied + 1);
    if (bounds.corrupts()) {
      sent.addAll(Corruption.offers(node.status(), snapshot, bounds.members()));
    }
  }

  private void fetched(long[] content) {
    SnapshotMetadata snapshot = wanted.snapshot();
    wanted = null;
    files.put(snapshot.id(), content);
    node.onSnapshotReceived(snapshot);
  }

  private void persist() {
    Ready done = writes.poll();
    boolean wasCorrupt = disk.corrupt() != null;
    disk.write(done.persist(), files);
    if (wasCorrupt && disk.corrupt() == null) {
      Corruption.report(node, disk, bounds);
    }
    for (Message message : done.messagesAfterPersist()) {
      send(message);
    }
    node.onPersisted(done.number());
  }

  private void send(Message message) {
    if (bounds.checksPromises()) {
      ContractChecks.onPromise(message, disk.image(), node.status());
    }
    sent.add(message);
  }

  /** Carries out Readys until there are none but for what waits for the disk. */
  private void settle(Status beforeInput) {
    Status before = beforeInput;
    for (int turns = 0; node.hasReady(); turns++) {
      if (turns == MAX_READYS) {
        throw new SafetyViolation("No Failure: Readys without end");
      }
      Ready ready = node.ready();
      Status now = node.status();
      ContractChecks.onTurn(before, now, view.image(), ready);
      before = now;
      ready.messages().forEach(this::send);
      view.write(ready.persist(), files);
      view.image().followDroppedFounding(now);
      if (bounds.hasFoundingIds() && !bounds.hasEmptied()) {
        FoundingChecks.requireNoConflict(ready.violations());
      }
      Corruption.check(
          ready, now, view, batches.isEmpty() ? now.appliedIndex() : batches.peekLast(), bounds);
      reads.addAll(ready.reads());
      giveToMachine(ready, now);
      if (ready.snapshotFetch() != null) {
        wanted = ready.snapshotFetch();
      }
      if (!ready.persist().isEmpty() || !ready.messagesAfterPersist().isEmpty()) {
        writes.add(ready);
        if (writes.size() == 1 && ready.persist().isEmpty()) {
          persist();
        }
      }
      while (!bounds.lateApplies() && !batches.isEmpty()) {
        node.onApplied(batches.poll());
      }
      for (FetchRequest request : ready.fetches()) {
        Corruption.read(node, disk, request);
      }
    }
  }

  private void giveToMachine(Ready ready, Status now) {
    long given = batches.isEmpty() ? now.appliedIndex() : batches.peekLast();
    SnapshotMetadata restore = ready.restore();
    if (restore != null) {
      require(files.containsKey(restore.id()), "Durability: restores a missing file", restore.id());
      require(
          disk.image().covers(restore.id()),
          "Durability: restores what is not durable,",
          restore.id());
      require(restore.index() >= given, "State Machine Safety: restores back to", restore.id());
      batches.add(restore.index());
    }
    for (Entry entry : ready.committed()) {
      require(disk.image().covers(entry.id()), "Durability: applies too early", entry.id());
    }
    if (!ready.committed().isEmpty()) {
      batches.add(ready.committed().get(ready.committed().size() - 1).index());
    }
  }

  private static void require(boolean holds, String problem, EntryId id) {
    if (!holds) {
      throw new SafetyViolation(problem + " " + id);
    }
  }

  private void checkAfter(Member before, boolean crashed) {
    Status now = node.status();
    long[] log = view.codes();
    long[] durable = disk.codes();
    for (int i = 0; i < now.durableIndex(); i++) {
      if (i >= durable.length || durable[i] != log[i]) {
        throw new SafetyViolation(
            "Durability: takes the log up to "
                + now.durableIndex()
                + " for durable, but the disk has another entry or none at "
                + (i + 1));
      }
    }
    requireOnce(now.hardState().commit());
    Configurations.requireOverlap(view.image());
    if (!crashed && before.facts().leads() && Member.leads(now, before.facts().term())) {
      long[] old = before.facts().log();
      for (int i = 0; i < old.length; i++) {
        if (i >= log.length || log[i] != old[i]) {
          throw new SafetyViolation("Leader Append-Only: the leader lost its entry " + (i + 1));
        }
      }
    }
  }

  /** A command that was asked once is in the log once, however often its message has arrived. */
  private void requireOnce(long commit) {
    TreeSet<String> seen = new TreeSet<>();
    for (Entry entry : view.image().entries()) {
      if (entry.index() <= commit && entry.type() == EntryType.NORMAL) {
        String command = new String(entry.data(), StandardCharsets.UTF_8);
        require(
            seen.add(command),
            "Exactly Once: " + command + " is committed twice, again at",
            entry.id());
      }
    }
  }

  private Outcome outcome() {
    Member after =
        new Member(
            node,
            disk,
            view,
            List.copyOf(writes),
            List.copyOf(batches),
            files,
            wanted,
            spare,
            -1,
            null);
    return new Outcome(after, sent, reads);
  }
}
