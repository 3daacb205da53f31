// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.Simulation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each of an escrow's six steps needs the right id, party and stage. */
@Tag("slow")
class LongWorkflowTest {
  sealed interface Command {}

  record Open(String buyer, String seller, long amount) implements Command {}

  record Fund(long id, String payer, long amount) implements Command {}

  record Ship(long id, String by) implements Command {}

  record Dispute(long id, String by) implements Command {}

  record Assign(long id, String arbiter) implements Command {}

  record Resolve(long id, String arbiter, int percent) implements Command {}

  record Confirm(long id, String by) implements Command {}

  record Cancel(long id) implements Command {}

  static final class Escrow extends JdbcMachine<Command, Long> {
    Escrow() {
      super(
          SqlDatabase.sqlite(),
          Codec.of(Command.class),
          Codec.LONG,
          "CREATE TABLE deals (id INTEGER PRIMARY KEY, buyer, seller CHECK (seller <> buyer), amount CHECK (amount BETWEEN 1 AND 1e9), stage, arbiter, percent CHECK (percent BETWEEN 0 AND 100))");
    }

    @Override
    protected Long apply(Command command, long index) {
      return switch (command) {
        case Open open -> {
          update(
              "INSERT INTO deals VALUES (?, ?, ?, ?, 1, '', 0)",
              index,
              open.buyer,
              open.seller,
              open.amount);
          yield index;
        }
        case Fund fund ->
            step(
                "2 WHERE stage = 1 AND id = ? AND buyer = ? AND amount = ?",
                fund.id,
                fund.payer,
                fund.amount);
        case Ship ship -> step("3 WHERE stage = 2 AND id = ? AND seller = ?", ship.id, ship.by);
        case Dispute dispute ->
            step("4 WHERE stage = 3 AND id = ? AND buyer = ?", dispute.id, dispute.by);
        case Assign assign ->
            step("5, arbiter = ?2 WHERE stage = 4 AND id = ?1", assign.id, assign.arbiter);
        case Resolve resolve ->
            step(
                "6, percent = ?3 WHERE stage = 5 AND id = ?1 AND arbiter = ?2",
                resolve.id,
                resolve.arbiter,
                resolve.percent);
        case Confirm confirm ->
            step("7 WHERE stage = 3 AND id = ? AND buyer = ?", confirm.id, confirm.by);
        case Cancel cancel -> step("8 WHERE stage < 3 AND id = ?", cancel.id);
      };
    }

    private Long step(String change, Object... values) {
      if (update("UPDATE deals SET stage = " + change, values) == 0) {
        throw RejectedException.of("no", "not now");
      }
      return (Long) values[0];
    }

    boolean hasNoOddLargeSplit() {
      return query(
              "SELECT id FROM deals WHERE percent > 5 AND amount % 2 = 1", row -> row.getLong(1))
          .isEmpty();
    }
  }

  @Test
  void aMistakeForSomeValuesOfTheLastStepIsFound() {
    var simulation =
        Simulation.of(Escrow::new, Codec.of(Command.class))
            .invariant("splits are even", Escrow::hasNoOddLargeSplit);

    assertThatThrownBy(simulation::checkWithoutFaults)
        .hasMessageContainingAll("Resolve[", "splits are even");
  }
}
