// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/**
 * Writes and prints a write-ahead log. {@code LogScenario} runs it with the jars of each build.
 *
 * <p>Arguments: {@code write DIR}, {@code print DIR}, {@code boot-epoch DIR}, {@code
 * write-with-repair DIR} (not with 8b1a292), or {@code cluster-id TOKEN MEMBER...}.
 */
public final class LogProgram {
  private static final int GROUPS = 4;

  private static final Members FOUNDERS = Members.of("1=a:7001", "2=b:7001", "3=c:7001");

  private final Wal wal;
  private final Random random = new Random(1);

  private LogProgram(Wal wal) {
    this.wal = wal;
  }

  public static void main(String[] arguments) throws IOException {
    if (arguments[0].equals("cluster-id")) {
      Members members = Members.of(Arrays.copyOfRange(arguments, 2, arguments.length));
      System.out.println(members.clusterId(arguments[1]));
      return;
    }
    WalConfig config = config(arguments[1]);
    if (arguments[0].equals("write-with-repair")) {
      config = config.withRepair(true);
    }
    try (Wal wal = Wal.openOrFormat(config, FOUNDERS.clusterId("token"), 1, new Random(2))) {
      if (arguments[0].startsWith("write")) {
        new LogProgram(wal).write();
      } else if (arguments[0].equals("boot-epoch")) {
        System.out.println(wal.identity().bootEpoch());
      } else {
        new LogProgram(wal).print();
      }
    }
  }

  /** Prepares segments on the caller's thread, so that each run writes the same files. */
  static WalConfig config(String directory) {
    return WalConfig.of(Path.of(directory))
        .withSegmentBytes(64 << 10)
        .withSpareExecutor(Runnable::run);
  }

  /** Extends each group's log. It can be run again on the same directory. */
  private void write() throws IOException {
    for (long group = 1; group <= GROUPS; group++) {
      RecoveredLog log = wal.recover(group);
      if (log == null) {
        log = RecoveredLog.fresh(SnapshotMetadata.bootstrap(FOUNDERS.membership()));
        wal.bootstrap(group, log.snapshot());
      }
      long term = log.hardState().term() + 1;
      long first = log.lastIndex() + 1;
      append(group, term, first, 12);
      // A new leader replaces the last five entries.
      append(group, term + 1, first + 7, 8);
      SnapshotMetadata snapshot =
          new SnapshotMetadata(
              new EntryId(term + 1, group == 3 ? first + 100 : first + 10),
              joint(new EntryId(term + 1, first + 8)));
      if (group == 2) {
        save(group, snapshot);
        persist(
            group,
            new Persist(null, List.of(), null, new Persist.Compaction(snapshot, first + 4), true));
      } else if (group == 3) {
        // A snapshot from the leader replaces the whole log.
        save(group, snapshot);
        persist(group, new Persist(snapshot, List.of(), null, null, true));
        append(group, term + 1, snapshot.index() + 1, 4);
      } else if (group == 4) {
        // Larger than a segment.
        Entry large = Entry.of(new EntryId(term + 1, first + 15), EntryType.NORMAL, bytes(150_000));
        persist(group, new Persist(null, List.of(large), null, null, true));
      }
    }
  }

  /** A no-op, a joint configuration and commands, with a vote and a commit index. */
  private void append(long group, long term, long first, int count) throws IOException {
    List<Entry> entries = new ArrayList<>();
    entries.add(Entry.noOp(new EntryId(term, first)));
    EntryId change = new EntryId(term, first + 1);
    entries.add(Entry.of(change, EntryType.CONFIGURATION, MembershipCodec.encode(joint(change))));
    for (int i = 2; i < count; i++) {
      entries.add(Entry.of(new EntryId(term, first + i), EntryType.NORMAL, bytes((i - 2) * 700)));
    }
    persist(group, new Persist(null, entries, new HardState(term, 2, first + 3), null, true));
  }

  /** Uses every field: member 4 replaces member 3 as a voter, and member 5 is a learner. */
  private static Membership joint(EntryId id) {
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= 5; i++) {
      members.add(new Member(new MemberId(i, 100 + i), i == 2, i, i == 5, "h" + i + ":7001\nnöte"));
    }
    return new Membership(
        id, members, IdSet.of(1, 2, 4), IdSet.of(1, 2, 3), IdSet.of(5), IdSet.of(3), true, 0);
  }

  private void persist(long group, Persist persist) throws IOException {
    wal.write(List.of(new GroupWrite(group, persist)));
  }

  private void save(long group, SnapshotMetadata snapshot) throws IOException {
    try (SnapshotStore.Sink sink = wal.snapshots().create(group, snapshot)) {
      sink.write(bytes(140_000));
      sink.commit();
    }
  }

  /** A random pattern that repeats, so that the stored data compresses well. */
  private byte[] bytes(int count) {
    byte[] pattern = new byte[31];
    random.nextBytes(pattern);
    byte[] bytes = new byte[count];
    for (int i = 0; i < count; i++) {
      bytes[i] = pattern[i % pattern.length];
    }
    return bytes;
  }

  /** Prints fields one by one, because {@code toString()} may differ between builds. */
  private void print() throws IOException {
    MemberId self = wal.identity().member();
    line("identity", wal.identity().clusterId(), self.id(), self.incarnation());
    for (long group = 1; group <= GROUPS; group++) {
      RecoveredLog log = wal.recover(group);
      HardState state = log.hardState();
      line("group", group, state.term(), state.votedFor(), state.commit());
      line("range", log.firstIndex(), log.lastIndex());
      log.termRuns().forEach(run -> line("term", run.term(), run.index()));
      log.configurations().forEach(each -> print(MembershipCodec.decode(each.id(), each.data())));
      print(log.snapshot().membership());
      if (log.snapshot().index() > 0) {
        printSnapshot(group, log.snapshot().id());
      }
      for (long index = log.firstIndex(); index <= log.lastIndex(); index++) {
        Entry entry = wal.read(group, new IndexRange(index, index), 1).get(0);
        line("entry", entry.term(), entry.index(), entry.type().name(), digest(entry.data()));
      }
    }
  }

  private static void print(Membership membership) {
    line(
        "membership",
        membership.id().term(),
        membership.id().index(),
        membership.autoLeave(),
        membership.featureLevel());
    for (IdSet ids :
        List.of(
            membership.voters(),
            membership.outgoingVoters(),
            membership.learners(),
            membership.learnersNext())) {
      line("ids", Arrays.toString(ids.toArray()));
    }
    for (Member member : membership.members()) {
      line(
          "member",
          member.id(),
          member.memberId().incarnation(),
          member.witness(),
          member.priority(),
          member.autoPromote(),
          HexFormat.of().formatHex(member.context().getBytes(UTF_8)));
    }
  }

  private void printSnapshot(long group, EntryId id) throws IOException {
    try (SnapshotStore.Source source = wal.snapshots().open(group, id)) {
      byte[] bytes = new byte[Math.toIntExact(source.size())];
      for (int at = 0; at < bytes.length; ) {
        at += source.read(at, bytes, at, bytes.length - at);
      }
      line("snapshot", id.term(), id.index(), source.digest(), digest(bytes));
      print(source.snapshot().membership());
    }
  }

  private static String digest(byte[] bytes) {
    return bytes.length + " bytes " + UUID.nameUUIDFromBytes(bytes);
  }

  private static void line(String kind, Object... fields) {
    System.out.println(kind + " " + Arrays.toString(fields));
  }
}
