// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.RejectedException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the session table does with the entries of an ordered session. */
class OrderedTableTest {
  private static final long ID = 1;
  private static final Operation OPEN = new Operation.Open(true);

  @TempDir Path directory;
  private Log log = new Log(new Total.InMemory());

  private static Operation command(long sequence, long acknowledged) {
    return new Operation.Sequenced(ID, sequence, acknowledged, Log.amount(sequence));
  }

  private Reason rejectionOf(Operation operation) {
    return log.apply(operation).rejection.reason();
  }

  private String sessionRow() {
    SessionRows rows = ((TypedMachine<?, ?>) (Object) log.machine).table.rows;
    return HexFormat.of()
        .formatHex(rows.get(rows.stampedUntil(SessionRows.SESSION, Long.MAX_VALUE).get(0)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheNextNumberRunsAlsoAfterARestart(boolean isDurable) throws IOException {
    log = isDurable ? new Log(new Total.Durable(directory.resolve("db"))) : log;
    log.apply(OPEN);
    log.apply(command(1, 0));
    log.restart();

    assertThat(rejectionOf(command(3, 0))).isEqualTo(Reason.OUT_OF_ORDER);
    assertThat(log.apply(command(1, 0)).isDuplicate()).isTrue();
    assertThat(log.apply(command(2, 1)).value()).isEqualTo(3);
    assertThat(log.apply(command(3, 1)).value()).isEqualTo(6);
    assertThat(rejectionOf(command(1, 0))).isEqualTo(Reason.ALREADY_ACKNOWLEDGED);
  }

  @Test
  void aLaterNumberLeavesNoTrace() throws IOException {
    log.apply(OPEN);
    log.apply(command(1, 0));
    log.apply(new Operation.Tick(0, 1000));
    byte[] before = log.snapshot();

    assertThat(rejectionOf(command(3, 1))).isEqualTo(Reason.OUT_OF_ORDER);
    assertThat(log.snapshot()).isEqualTo(before);
  }

  @Test
  void anAcknowledgementOfWhatHasNotRunEndsTheSession() {
    log.apply(OPEN);
    log.apply(command(1, 0));

    assertThat(log.apply(command(3, 2)).rejection)
        .hasMessageContainingAll("SESSION_EXPIRED", "up to 2", "only up to 1", "recovery");
    assertThat(rejectionOf(command(2, 1))).isEqualTo(Reason.SESSION_EXPIRED);
    assertThat(log.machine.total()).isEqualTo(1);
  }

  @Test
  void aCommandThatALimitStopsHasNotRun() {
    log.apply(OPEN);
    log.apply(new Operation.RestampingLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(1)));
    log.apply(command(1, 0));

    assertThat(rejectionOf(command(2, 0))).isEqualTo(Reason.LIMIT_REACHED);
    assertThat(rejectionOf(command(3, 1))).isEqualTo(Reason.OUT_OF_ORDER);
    assertThat(log.apply(command(2, 1)).value()).isEqualTo(3);
  }

  @Test
  void aSkippedUndecodableCommandHasRun() {
    log.apply(OPEN);
    ((Total.InMemory) log.machine).skippedIndex = 2;
    Operation undecodable = new Operation.Sequenced(ID, 1, 0, new byte[1]);

    assertThat(rejectionOf(undecodable)).isEqualTo(Reason.SKIPPED);
    assertThat(rejectionOf(undecodable)).isEqualTo(Reason.SKIPPED);
    assertThat(log.apply(command(2, 0)).value()).isEqualTo(2);
  }

  @Test
  void anotherCallerCanNeitherUseNorEndABoundSession() throws IOException {
    Session.Owner owner = new Session.Owner(5, 50, true);
    log.apply(Operation.owned(owner.stored(), OPEN));
    log.restart();

    assertThat(log.apply(command(9, 8)).rejection).hasMessageContaining("another caller");
    assertThat(rejectionOf(Operation.owned(owner.stored(), command(2, 0))))
        .isEqualTo(Reason.OUT_OF_ORDER);
    assertThat(log.apply(Operation.owned(owner.stored(), command(1, 0))).value()).isEqualTo(1);
    assertThat(sessionRow())
        .isEqualTo("0".repeat(32) + "00000000000000053201" + "0000000000000001");
  }

  @Test
  void storedFormat() {
    assertThat(Operation.CODEC.encode(OPEN)).containsExactly(1, 24);
    log.apply(OPEN);
    log.apply(command(1, 0));
    log.apply(command(2, 1));

    assertThat(sessionRow())
        .isEqualTo("0000000000000000" + "0000000000000001" + "0000000000000002");
  }
}
