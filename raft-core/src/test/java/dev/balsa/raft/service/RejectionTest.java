// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.RejectedException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands that {@code apply} rejects. */
class RejectionTest {
  private static final Operation SETTINGS = new Operation.Settings(true, List.of(), null);

  @TempDir Path directory;
  private Supplier<RejectedException> rejection =
      () -> RejectedException.of("overdrawn", "no funds");

  /** Rejects a command that would make the total negative. */
  private final class Account extends Total.Durable {
    private long balance;

    Account(String name) {
      super(directory.resolve(name));
    }

    @Override
    protected Long apply(Long amount, long index) {
      if (balance + amount < 0) {
        throw rejection.get();
      }
      balance = super.apply(amount, index);
      return balance;
    }
  }

  private static Operation keyed(String key, long amount) {
    return new Operation.Keyed(key, Log.amount(amount));
  }

  @Test
  void aRetryGetsTheSameAnswerAlthoughItWouldNowSucceed() throws Exception {
    Log log = new Log(new Account("db"));
    log.apply(SETTINGS);
    assertThat(log.apply(keyed("a", -5)).rejection)
        .returns(Reason.DECLINED, RejectedException::reason)
        .returns("overdrawn", RejectedException::code);
    assertThat(log.apply(keyed("b", 10)).value()).isEqualTo(10);
    log.restart();
    assertThat(log.apply(keyed("a", -5)).rejection)
        .returns("overdrawn", RejectedException::code)
        .hasMessage("DECLINED: overdrawn: no funds");
    assertThat(log.machine.total()).isEqualTo(10);
  }

  @Test
  void withoutRecordedSettingsItIsAnOrdinaryException() {
    Log log = new Log(new Account("db"));
    assertThatThrownBy(() -> log.apply(keyed("a", -5))).hasMessageContaining("needs strict mode");
  }

  @Test
  void aRejectionFromAnotherCallIsAnOrdinaryException() {
    rejection = () -> RejectedException.of("elsewhere", "").asResult();
    Log log = new Log(new Account("db"));
    log.apply(SETTINGS);
    assertThatThrownBy(() -> log.apply(keyed("a", -5)))
        .hasMessageContaining("cannot apply index 2");
  }

  @Test
  void anyTextIsStoredWithinBounds() {
    rejection =
        () -> RejectedException.ofConstraint("\u00e9".repeat(200), "\ud800" + "x".repeat(5_000));
    Log log = new Log(new Account("db"));
    log.apply(SETTINGS);
    RejectedException first = log.apply(keyed("a", -5)).rejection;
    assertThat(first.code()).isEqualTo("\u00e9".repeat(127));
    assertThat(first).hasMessageEndingWith(": ?" + "x".repeat(1_023));
    assertThat(log.apply(keyed("a", -5)).rejection)
        .returns(Reason.CONSTRAINT_VIOLATED, RejectedException::reason)
        .hasMessage(first.getMessage());
  }

  @Test
  void aRejectionSettlesAnEarlierAttemptWhoseOutcomeWasUnknown() {
    Group group = new Group(directory, id -> new Account("db" + id));
    long leader = group.leader();
    long follower = group.follower();
    group.await(group.nodes.get(leader).propose(Operation.CODEC.encode(SETTINGS)));
    group.network.cut(leader, follower);
    var call = group.clientOf(follower, leader).proposeOnce("a", -5L);
    group.run(Duration.ofMillis(200));
    assertThat(call).isNotDone();
    assertThat(group.await(group.clientOf(leader).propose(10L)).value()).isEqualTo(10);
    group.assertRejected(call, Reason.DECLINED, "overdrawn");
  }

  /** Preview 14 let a group return to the heap after all its members had moved to SQL. */
  @Test
  void aMachineOnTheHeapReplaysPastASqlSchemaOnlyBelowLevel9() {
    Operation schema = new Operation.Settings(true, List.of(7L), null);
    Log stored = new Log(new Total.InMemory());
    stored.apply(new Operation.Level(8));
    stored.apply(schema);
    assertThat(stored.apply(new Operation.Keyed("a", Log.amount(5))).value()).isEqualTo(5);

    Log raised = new Log(new Total.InMemory());
    raised.apply(new Operation.Level(9));
    assertThatThrownBy(() -> raised.apply(schema)).hasStackTraceContaining("a SQL schema");
  }
}
