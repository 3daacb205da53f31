// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.InstallSnapshotResponse;
import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.MemberPoll;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.message.StartNotice;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/** Messages of every type, with small and extreme values in every field. */
final class Messages {
  private final Random random;

  private Messages(Random random) {
    this.random = random;
  }

  /** Any message. */
  static Arbitrary<Message> any() {
    return Arbitraries.of(MessageType.values()).flatMap(Messages::ofType);
  }

  /** Any message of this type. */
  static Arbitrary<Message> ofType(MessageType type) {
    return Arbitraries.randomValue(random -> new Messages(random).message(type));
  }

  private Message message(MessageType type) {
    Route route = new Route(memberId(), memberId(), founding(), flag());
    long term = anyLong();
    return switch (type) {
      case REQUEST_VOTE -> new RequestVote(route, term, flag(), id(), id(), flag(), id());
      case REQUEST_VOTE_RESPONSE -> new RequestVoteResponse(route, term, flag(), flag(), id());
      case APPEND_ENTRIES -> append(route, term);
      case APPEND_ENTRIES_RESPONSE ->
          new AppendEntriesResponse(route, term, flag(), anyLong(), id());
      case HEARTBEAT -> new Heartbeat(route, term, id(), anyLong(), flag());
      case HEARTBEAT_RESPONSE -> new HeartbeatResponse(route, term, anyLong(), flag(), anyLong());
      case INSTALL_SNAPSHOT -> new InstallSnapshot(route, term, snapshot());
      case INSTALL_SNAPSHOT_RESPONSE -> new InstallSnapshotResponse(route, term, id(), flag());
      case TIMEOUT_NOW -> new TimeoutNow(route, term, flag());
      case READ_INDEX -> new ReadIndex(route, term, request());
      case READ_INDEX_RESPONSE ->
          new ReadIndexResponse(route, term, request(), anyLong(), flag() ? refusal() : null);
      case CHANGE_MEMBERSHIP -> new ChangeMembership(route, term, request(), change());
      case CHANGE_MEMBERSHIP_RESPONSE -> {
        int outcome = random.nextInt(4);
        yield new ChangeMembershipResponse(
            route,
            term,
            request(),
            outcome == 0 ? snapshot().membership() : null,
            outcome == 1 ? refusal() : null,
            outcome == 2 ? "why" : null);
      }
      case PROPOSE -> new Propose(route, term, request(), payloads());
      case PROPOSE_RESPONSE ->
          new ProposeResponse(route, term, request(), random.nextInt(), result());
      case REPAIR_REQUEST -> new RepairRequest(route, term, List.of(id(), id()));
      case REPAIR_RESPONSE ->
          new RepairResponse(
              route, term, append(route, term).entries(), flag() ? snapshot() : null);
      case SLEEP ->
          new Sleep(
              route,
              term,
              Sleep.Kind.values()[random.nextInt(3)],
              anyLong(),
              anyLong(),
              random.nextInt(),
              anyLong());
      case REPLACEMENT ->
          new Replacement(route, term, Replacement.Kind.values()[random.nextInt(4)], anyLong());
      case START_NOTICE ->
          new StartNotice(route, anyLong(), anyLong(), Math.floorMod(anyLong(), 4) - 1);
      case MEMBER_QUERY ->
          new MemberQuery(
              route,
              new RequestId(anyLong(), anyLong()),
              random.nextBoolean(),
              random.nextInt(),
              new byte[] {(byte) random.nextInt()});
      case MEMBER_POLL ->
          new MemberPoll(
              route,
              new RequestId(anyLong(), anyLong()),
              random.nextBoolean(),
              anyLong(),
              random.nextInt());
      case LOG_CHECK ->
          new LogCheck(
              route,
              term,
              LogCheck.Kind.values()[random.nextInt(5)],
              id(),
              random.nextInt(),
              anyLong());
      case HOST_HEARTBEAT ->
          new HostHeartbeat(
              route,
              anyLong(),
              random.nextInt(),
              random.nextInt(),
              anyLong(),
              flag() ? List.of() : List.of(anyLong(), anyLong()),
              flag());
    };
  }

  private Founding founding() {
    return flag() ? Founding.NONE : new Founding(anyLong() | 1, anyLong() >>> 1 | 1);
  }

  private AppendEntries append(Route route, long term) {
    EntryId prev = new EntryId(anyLong() >>> 1, anyLong() >>> 2);
    List<Entry> entries = new ArrayList<>();
    for (byte[] payload : payloads()) {
      EntryId id = new EntryId(anyLong() >>> 1, prev.index() + 1 + entries.size());
      entries.add(
          Entry.of(id, EntryType.values()[random.nextInt(EntryType.values().length)], payload));
    }
    return new AppendEntries(route, term, prev, entries, anyLong());
  }

  private List<byte[]> payloads() {
    List<byte[]> payloads = new ArrayList<>();
    int count = random.nextInt(6);
    for (int i = 0; i < count; i++) {
      byte[] payload = new byte[flag() ? random.nextInt(4) : random.nextInt(3000)];
      random.nextBytes(payload);
      payloads.add(payload);
    }
    return payloads;
  }

  private SnapshotMetadata snapshot() {
    List<Member> members = new ArrayList<>();
    int count = 1 + random.nextInt(5);
    for (int id = 1; id <= count; id++) {
      members.add(Member.of(id, "host-" + id + ":7001").bound(anyLong()));
    }
    EntryId last = id();
    EntryId configured = new EntryId(anyLong() >>> 1, flag() ? last.index() : last.index() / 2);
    return new SnapshotMetadata(
        last, Membership.bootstrap(members).at(configured).withFounding(founding()));
  }

  private MembershipChange change() {
    List<MembershipChange.Step> steps =
        List.of(
            new MembershipChange.AddVoter(member()),
            new MembershipChange.AddLearner(member()),
            new MembershipChange.Promote(anyLong()),
            new MembershipChange.Demote(anyLong()),
            new MembershipChange.Remove(anyLong()),
            new MembershipChange.UpdateContext(anyLong(), "host:7001\nnote"),
            new MembershipChange.SetPriority(anyLong(), random.nextInt()));
    if (steps.size() != MembershipChange.Step.class.getPermittedSubclasses().length) {
      throw new AssertionError("a kind of step is missing here and on the wire");
    }
    return new MembershipChange(
        steps.stream().filter(step -> flag()).toList(), flag() ? id() : null, flag());
  }

  private Member member() {
    return new Member(memberId(), flag(), random.nextInt(), flag(), "host:7001");
  }

  private ProposeResult result() {
    return flag() ? ProposeResult.accepted(id()) : ProposeResult.refused(refusal());
  }

  private Refusal refusal() {
    Refusal.Reason[] reasons = Refusal.Reason.values();
    return new Refusal(reasons[random.nextInt(reasons.length)], anyLong());
  }

  private RequestId request() {
    return new RequestId(anyLong(), anyLong());
  }

  private MemberId memberId() {
    long id = anyLong();
    return new MemberId(id == 0 ? 1 : id, anyLong());
  }

  private EntryId id() {
    return new EntryId(anyLong() >>> 1, anyLong() >>> 1);
  }

  private boolean flag() {
    return random.nextBoolean();
  }

  private long anyLong() {
    return switch (random.nextInt(4)) {
      case 0 -> random.nextInt(3);
      case 1 -> Long.MAX_VALUE - random.nextInt(3);
      case 2 -> random.nextInt();
      default -> random.nextLong();
    };
  }
}
