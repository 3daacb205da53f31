// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static dev.balsa.examples.sample.SampleApi.MAX_ITEM_LENGTH;
import static dev.balsa.examples.sample.SampleApi.MAX_QUANTITY;
import static dev.balsa.examples.sample.SampleApi.PAGE_SIZE;
import static dev.balsa.examples.sample.SampleApi.RESERVATION_TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.examples.sample.SampleApi.Cancel;
import dev.balsa.examples.sample.SampleApi.Command;
import dev.balsa.examples.sample.SampleApi.GetReservation;
import dev.balsa.examples.sample.SampleApi.GetStock;
import dev.balsa.examples.sample.SampleApi.GetTotals;
import dev.balsa.examples.sample.SampleApi.ListStock;
import dev.balsa.examples.sample.SampleApi.Reservation;
import dev.balsa.examples.sample.SampleApi.Reserve;
import dev.balsa.examples.sample.SampleApi.Restock;
import dev.balsa.examples.sample.SampleApi.Result;
import dev.balsa.examples.sample.SampleApi.Ship;
import dev.balsa.examples.sample.SampleApi.Stock;
import dev.balsa.examples.sample.SampleApi.Totals;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the business rules on one member, with a temporary database and no network. */
class SampleMachineTest {
  private final TestMachine<Command, Result, SampleMachine> machine =
      TestMachine.start(SampleApi.PROTOCOL.commands(), SampleMachine::new).failOnWarnings();

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void aReservationSurvivesARestartAndShipsOnce() {
    machine.call(new Restock("apple", 10));
    Reservation reservation = machine.call(new Reserve("apple", 3));
    long id = reservation.reservationId();

    machine.restart();

    assertEquals(reservation, machine.ask(SampleMachine::answer, new GetReservation(id)));
    assertEquals(new Stock("apple", 7, 0), machine.call(new Ship(id)));
    assertRejected("unknown-reservation", new Ship(id));
  }

  @Test
  void reservedUnitsAreUnavailableUntilTheyAreCancelled() {
    machine.call(new Restock("apple", 10));
    long id = machine.call(new Reserve("apple", 8)).reservationId();

    assertRejected("out-of-stock", new Reserve("apple", 3));
    assertEquals(new Stock("apple", 10, 0), machine.call(new Cancel(id)));
    assertEquals(3, machine.call(new Reserve("apple", 3)).quantity());
  }

  @Test
  void valuesBeyondTheLimitsAreRejected() {
    machine.call(new Restock("apple", MAX_QUANTITY));

    assertRejected("stock-full", new Restock("apple", 1));
    assertRejected("invalid-quantity", new Restock("apple", Long.MAX_VALUE));
    assertRejected("invalid-quantity", new Reserve("apple", 0));
    assertRejected("invalid-item", new Restock("", 1));
    assertRejected("invalid-item", new Restock("x".repeat(MAX_ITEM_LENGTH + 1), 1));
  }

  @Test
  void aListContinuesAfterItsLastItem() {
    for (int i = 0; i < PAGE_SIZE; i++) {
      machine.call(new Restock("apple-" + i, 1));
    }
    Stock pears = machine.call(new Restock("pear", 1));

    List<Stock> first = machine.ask(SampleMachine::answer, new ListStock("")).stocks();
    var next = new ListStock(first.get(PAGE_SIZE - 1).item());

    assertEquals(List.of(pears), machine.ask(SampleMachine::answer, next).stocks());
  }

  private void assertRejected(String code, Command command) {
    assertEquals(code, assertThrows(RejectedException.class, () -> machine.apply(command)).code());
  }

  @Test
  void theReportSumsAllItems() {
    machine.call(new Restock("apple", 10));
    machine.call(new Restock("pear", 5));
    machine.call(new Reserve("apple", 3));
    assertEquals(new Totals(2, 15, 3), machine.ask(SampleMachine.QUERIES::answer, new GetTotals()));
  }

  @Test
  void reservationsExpireAlsoIfTheyFillSeveralBatches() {
    machine.call(new Restock("apple", 1000));
    for (int i = 0; i <= 2 * SampleMachine.DELETE_BATCH; i++) {
      machine.call(new Reserve("apple", 1));
    }
    machine.advance(RESERVATION_TIME.dividedBy(2));
    machine.call(new Reserve("apple", 7));

    machine.advance(RESERVATION_TIME.dividedBy(2).plusSeconds(10));

    assertEquals(7, machine.ask(SampleMachine::answer, new GetStock("apple")).reserved());
  }
}
