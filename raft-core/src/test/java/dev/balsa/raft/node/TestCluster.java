// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Members in memory, turned by hand: time passes only in {@link #tick}, messages travel only in
 * {@link #settle}. Every run of a story is the same.
 */
public final class TestCluster {
  public static final long CLUSTER = 77;

  public final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final TreeMap<Long, TestMember> members = new TreeMap<>();
  private final NodeOptions options;
  private final Members first;
  private final int groups;
  private long nanos;

  /** Runs on the thread that has just read the clock. */
  volatile Runnable afterClockRead = () -> {};

  public TestCluster(int size, int groups, Consumer<NodeOptions.Builder> changes) {
    NodeOptions.Builder builder = NodeOptions.builder();
    changes.accept(builder);
    this.options = builder.build();
    this.groups = groups;
    Members all = Members.none();
    for (long id = 1; id <= size; id++) {
      all = all.and(id, "m" + id, "");
    }
    this.first = all;
    for (long id = 1; id <= size; id++) {
      members.put(id, new TestMember(id, disk(id, id * 100)));
      start(id);
    }
  }

  public static TestCluster ofThree() {
    return new TestCluster(3, 1, options -> {});
  }

  /** Restarts the running members with {@link MajorityFounding}, which they keep. */
  public void foundByMajority() {
    for (TestMember member : all()) {
      member.foundsByMajority = true;
      if (member.host != null) {
        crash(member.id);
        start(member.id);
      }
    }
  }

  /** Restarts the members without the tests' switch, so that they wait for an order. */
  void requireOrder() {
    for (TestMember member : all()) {
      member.needsOrder = true;
      crash(member.id);
      start(member.id);
    }
  }

  public static MemoryLogEngine disk(long id, long incarnation) {
    return new MemoryLogEngine(new LogIdentity(CLUSTER, new MemberId(id, incarnation), 1));
  }

  public TestMember member(long id) {
    return members.get(id);
  }

  public List<TestMember> all() {
    return new ArrayList<>(members.values());
  }

  public void start(long id) {
    start(id, first);
  }

  /** With another bootstrap list. */
  public void start(long id, Members founders) {
    start(id, founders, options);
  }

  /** With options of its own. */
  public void start(long id, Consumer<NodeOptions.Builder> changes) {
    NodeOptions.Builder own = options.toBuilder();
    changes.accept(own);
    start(id, first, own.build());
  }

  private void start(long id, Members founders, NodeOptions options) {
    TestMember member = member(id);
    try {
      member.start(this::readClock, network.transport("m" + id), options, founders, groups);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long readClock() {
    long now = nanos;
    afterClockRead.run();
    return now;
  }

  /** A new member, with an empty disk, that knows whom to ask; admitted by nobody yet. */
  public TestMember join(long id) {
    TestMember member = new TestMember(id, disk(id, id * 100));
    member.contacts = first;
    members.put(id, member);
    start(id);
    return member;
  }

  /** The process is gone from one moment to the next; what was written is on the disk. */
  public void crash(long id) {
    TestMember member = member(id);
    member.transport.close();
    member.host = null;
    member.disk = member.disk.reopen();
  }

  void cutOff(long id) {
    for (TestMember other : all()) {
      network.cut(id, other.id);
      network.cut(other.id, id);
    }
  }

  /** Lets everything happen that needs no time. */
  void settle() {
    for (int round = 0; round < 100_000; round++) {
      int work = network.deliverAll();
      for (TestMember member : all()) {
        work += member.turn();
      }
      if (work == 0) {
        return;
      }
    }
    throw new AssertionError("the cluster does not come to rest");
  }

  /** Advances the clock, and runs nothing. */
  void pass(Duration time) {
    nanos += time.toNanos();
  }

  long nanos() {
    return nanos;
  }

  public void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += options.tick().toNanos();
      settle();
    }
  }

  public void tickUntil(BooleanSupplier done) {
    for (int i = 0; i < 500; i++) {
      if (done.getAsBoolean()) {
        return;
      }
      tick(1);
    }
    throw new AssertionError("it never came about");
  }

  public void tickUntilDone(CompletableFuture<?> future) {
    tickUntil(future::isDone);
  }

  /** The member that leads group 1, once there is one that the others follow. */
  public TestMember leader() {
    tickUntil(() -> leaderOrNull() != null);
    return leaderOrNull();
  }

  /** Likewise, without waiting. */
  TestMember leaderOrNull() {
    TestMember leader = null;
    for (TestMember member : all()) {
      if (member.host != null && member.status().role() == RoleType.LEADER) {
        boolean isNewer =
            leader == null
                || member.status().hardState().term() > leader.status().hardState().term();
        leader = isNewer ? member : leader;
      }
    }
    return leader == null || leader.status().hardState().commit() == 0 ? null : leader;
  }

  /** Another member than these. */
  TestMember other(TestMember... than) {
    return all().stream()
        .filter(member -> member.host != null && !List.of(than).contains(member))
        .findFirst()
        .orElseThrow();
  }

  public TestMember follower() {
    return other(leader());
  }

  /** Restarts all members as a release that supports no higher feature level. */
  void restartAllWith(int maxFeatureLevel) {
    all().forEach(member -> crash(member.id));
    for (TestMember member : all()) {
      member.maxFeatureLevel = maxFeatureLevel;
      start(member.id);
    }
  }

  /** Restarts every member with the log that a version without founding ids begins with. */
  void beginWithoutFoundingId() {
    for (TestMember member : all()) {
      crash(member.id);
      List<Entry> first = List.of(Entry.noOp(new EntryId(1, 1)));
      Persist persist = new Persist(null, first, new HardState(1, 0, 0), null, true);
      try {
        member.disk.write(List.of(new GroupWrite(1, persist)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      start(member.id);
    }
  }
}
