// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.LeaseTime;
import dev.balsa.examples.kv.proto.LeaseTimes;
import dev.balsa.examples.kv.store.Lease;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Many leases that expire together. */
class LessorTest {
  private static final byte EXPIRE = Command.expiring(LeaseTimes.getDefaultInstance())[0];

  private final Queue<byte[]> commands = new ArrayDeque<>();
  private CompletableFuture<Result> inFlight = new CompletableFuture<>();
  private long nanos;
  private int keysPerLease = 1;
  private final LeaseClock clock = new LeaseClock(() -> nanos, Duration.ofSeconds(1));
  private final Lessor lessor = new Lessor(clock, id -> keysPerLease, () -> true, this::propose);

  private CompletableFuture<?> propose(byte[] command) {
    if (command[0] != EXPIRE) {
      return new CompletableFuture<>();
    }
    commands.add(command);
    inFlight = new CompletableFuture<>();
    return inFlight;
  }

  private void expire(int leases) {
    clock.onLeader(1);
    for (int id = 1; id <= leases; id++) {
      clock.start(Lease.granted(id, 10, id));
    }
    nanos += Duration.ofSeconds(10).toNanos();
    lessor.tick();
  }

  /** Applies the one command in flight; returns its leases. */
  private List<Long> apply() throws InvalidProtocolBufferException {
    assertThat(commands).hasSize(1);
    byte[] command = commands.remove();
    List<Long> ids =
        LeaseTimes.parser().parseFrom(command, 1, command.length - 1).getLeasesList().stream()
            .map(LeaseTime::getId)
            .toList();
    ids.forEach(clock::end);
    inFlight.complete(new Result.Done(1));
    return ids;
  }

  @Test
  void aBacklogIsDrainedWithoutWaitingForTicks() throws Exception {
    expire(5_000);
    clock.start(Lease.granted(9_999, 1, 1));
    List<Long> ended = new ArrayList<>();
    int batches = 0;
    for (; !commands.isEmpty(); batches++) {
      ended.addAll(apply());
    }
    assertThat(ended).hasSize(5_000).doesNotHaveDuplicates().doesNotContain(9_999L);
    assertThat(batches).isEqualTo(5);
  }

  @Test
  void aLaterLeaseDoesNotWaitForTheBacklog() throws Exception {
    expire(5_000);
    clock.start(Lease.granted(-7, 2, 1));
    nanos += Duration.ofSeconds(2).toNanos();
    apply();
    assertThat(apply()).contains(-7L, 513L);
  }

  @Test
  void aCommandDeletesABoundedNumberOfKeys() throws Exception {
    keysPerLease = 1_000;
    expire(100);
    assertThat(apply()).containsExactly(1L, 2L, 100L, 99L);
    keysPerLease = 1_000_000;
    apply();
    assertThat(apply()).containsExactly(5L, 96L);
  }

  @Test
  void aRefusedCommandIsRepeatedOnlyByTheNextTick() {
    expire(5_000);
    inFlight.complete(new Result.Failure(1, KvError.CORRUPT));
    assertThat(commands).hasSize(1);
    lessor.tick();
    assertThat(commands).hasSize(2);
  }
}
