// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the transport's threads share with a host's workers. */
@Timeout(120)
class ContextRaceTest {
  private final Preemption preemption = new Preemption();

  @AfterEach
  void release() {
    preemption.close();
  }

  @Test
  void aDirectoryIsNotTrustedWhileItsStateIsBeingStored() throws Exception {
    LogEngine disk = TestCluster.disk(1, 100);
    LogEngine preempted =
        (LogEngine)
            Proxy.newProxyInstance(
                LogEngine.class.getClassLoader(),
                new Class<?>[] {LogEngine.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("store")) {
                    preemption.point();
                  }
                  return method.invoke(disk, arguments);
                });
    OwnDirectory directory =
        new OwnDirectory(preempted, true, new Mailbox(), new Broadcast(), new EstablishedGroups());

    preemption.runToPoint(() -> directory.replaceOrAbstain(List.of(1L)));

    assertThat(directory.isTrusted()).isFalse();
    preemption.resume();
    assertThat(directory.isTrusted()).isTrue();
  }

  @Test
  void closingATransferFenceWaitsForACommitInTheStore() throws Exception {
    List<String> events = new CopyOnWriteArrayList<>();
    SnapshotStore.Sink store =
        new SnapshotStore.Sink() {
          @Override
          public long position() {
            return 0;
          }

          @Override
          public void write(int value) {}

          @Override
          public void commit() {
            preemption.point();
            events.add("committed");
          }

          @Override
          public void close() {}
        };
    TransferFence fence = new TransferFence();
    Transport.SnapshotReceiver receiver =
        fence.fence(
            new Transport.SnapshotReceiver() {
              @Override
              public SnapshotStore.Sink begin(long size, long digest) {
                return store;
              }

              @Override
              public void onComplete() {}

              @Override
              public void onFailure(Throwable cause) {}
            });

    preemption.runToPoint(() -> receiver.begin(0, 0).commit());
    preemption.runUntilBlocked(
        () -> {
          fence.close();
          events.add("fenced");
        });
    preemption.resume();

    assertThat(events).containsExactly("committed", "fenced");
  }

  @Test
  void aFindingThatARestoreOvertakesDoesNotDiscardTheNewState() throws Exception {
    StateFence fence = new StateFence();
    long generation = fence.generation();

    synchronized (fence) {
      preemption.runUntilBlocked(
          () -> fence.discard(new StateFence.Reason(true, "old"), generation));
      fence.lower();
    }
    preemption.resume();

    assertThat(fence.isRaised()).isFalse();
  }

  @Test
  void aStateIsFencedBeforeItsReplacementIsRequested() throws Exception {
    StateFence fence = new StateFence();
    fence.onDiscarded(preemption::point);

    preemption.runToPoint(() -> fence.discard(new StateFence.Reason(true, "corrupt")));

    assertThat(fence.isRaised()).isTrue();
    fence.lower();
    preemption.resume();
    assertThat(fence.isRaised()).isFalse();
  }

  @Test
  void aReportedFailureStaysVisibleWhileItBecomesASuspension() throws Exception {
    List<Suspension> reported = Stream.generate(Suspension::new).limit(200_000).toList();
    reported.forEach(Suspension::report);
    AtomicInteger current = new AtomicInteger();
    Thread apply =
        new Thread(
            () -> {
              for (Suspension each : reported) {
                each.suspend(null, false);
                each.clearReport();
                current.incrementAndGet();
              }
            });
    int servedReads = 0;

    apply.start();
    for (int at = 0; at < reported.size(); at = current.get()) {
      Suspension each = reported.get(at);
      servedReads += !each.isSuspended() || each.isStateIntact() ? 1 : 0;
    }
    apply.join();

    assertThat(servedReads).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void groupsStayWithdrawnDuringEachWriteThatEndsTheDirectorysFinding(int write) throws Exception {
    LogEngine disk = TestCluster.disk(1, 100);
    AtomicInteger writes = new AtomicInteger();
    LogEngine preempted =
        (LogEngine)
            Proxy.newProxyInstance(
                LogEngine.class.getClassLoader(),
                new Class<?>[] {LogEngine.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("store")
                      && preemption.isPreemptedThread()
                      && writes.incrementAndGet() == write) {
                    preemption.point();
                  }
                  return method.getName().equals("storedGroups")
                      ? new TreeSet<>(List.of(1L, 2L))
                      : method.invoke(disk, arguments);
                });
    EstablishedGroups levels = new EstablishedGroups();
    levels.recordOwn(HostSettings.LOWEST_FEATURE_LEVEL);
    OwnDirectory directory =
        new OwnDirectory(preempted, true, new Mailbox(), new Broadcast(), levels);
    directory.refuse(HandshakeRefusal.OLDER_COPY, "restored", Map.of());

    preemption.runToPoint(
        () -> directory.withdrawals().resume(1, new Withdrawals.Permit(9, EntryId.ZERO)));

    assertThat(List.of(1L, 2L)).allMatch(directory::hasFinding);
    preemption.resume();
    assertThat(List.of(1L, 2L))
        .filteredOn(group -> directory.hasFinding(group))
        .containsExactly(2L);
  }
}
