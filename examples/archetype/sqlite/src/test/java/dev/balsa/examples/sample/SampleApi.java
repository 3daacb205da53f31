// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import dev.balsa.raft.service.Returns;
import dev.balsa.remote.Protocol;
import java.time.Duration;
import java.util.List;

/**
 * All that a client of the service needs. Each command and query names its result with {@link
 * Returns}, so that callers need no cast.
 *
 * <p>The log stores commands, and decodes them again after a restart. So check their values in the
 * state machine, and not in a record's constructor. Components are never null; use Optional.
 */
public interface SampleApi {
  Protocol<Command, Result, Query, Result> PROTOCOL =
      Protocol.of(Command.class, Result.class, Query.class, Result.class);

  /** The most characters in the name of an item. */
  int MAX_ITEM_LENGTH = 100;

  /** The most units of one item that can be on hand. */
  long MAX_QUANTITY = 1_000_000_000;

  /** The most items in one {@link StockPage}. */
  int PAGE_SIZE = 100;

  /** After this time a reservation expires, and its units are available again. */
  Duration RESERVATION_TIME = Duration.ofMinutes(15);

  /** Changes the state. A rejected command changes nothing, and fails with one of its codes. */
  sealed interface Command {}

  /** Adds units of a new or known item. Codes: invalid-item, invalid-quantity, stock-full. */
  record Restock(String item, long quantity) implements Command, Returns<Command, Stock> {}

  /** Sets units aside. Codes: invalid-item, invalid-quantity, out-of-stock. */
  record Reserve(String item, long quantity) implements Command, Returns<Command, Reservation> {}

  /** Ends a reservation, and takes its units out of the stock. Code: unknown-reservation. */
  record Ship(long reservationId) implements Command, Returns<Command, Stock> {}

  /** Ends a reservation, and makes its units available again. Code: unknown-reservation. */
  record Cancel(long reservationId) implements Command, Returns<Command, Stock> {}

  /** Reads the state, and sees every command that has succeeded before. */
  sealed interface Query {}

  /** An item that was never restocked has no units. Code: invalid-item. */
  record GetStock(String item) implements Query, Returns<Query, Stock> {}

  /** The next items by name. Begin with "", and go on with a page's last item until it is empty. */
  record ListStock(String afterItem) implements Query, Returns<Query, StockPage> {}

  /** Code: unknown-reservation. */
  record GetReservation(long reservationId) implements Query, Returns<Query, Reservation> {}

  /** Sums up all items. It is a report, so commands go on meanwhile. */
  record GetTotals() implements Query, Returns<Query, Totals> {}

  /** What commands and queries return. Wrap a number or a list in a record, too. */
  sealed interface Result {}

  /** The units on hand include the reserved ones. */
  record Stock(String item, long onHand, long reserved) implements Result {
    public long available() {
      return onHand - reserved;
    }
  }

  record StockPage(List<Stock> stocks) implements Result {}

  record Totals(long items, long onHand, long reserved) implements Result {}

  record Reservation(long reservationId, String item, long quantity) implements Result {}
}
