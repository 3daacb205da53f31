// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static dev.balsa.examples.sample.SampleApi.MAX_ITEM_LENGTH;
import static dev.balsa.examples.sample.SampleApi.MAX_QUANTITY;
import static dev.balsa.examples.sample.SampleApi.PAGE_SIZE;
import static dev.balsa.examples.sample.SampleApi.PROTOCOL;
import static dev.balsa.examples.sample.SampleApi.RESERVATION_TIME;

import dev.balsa.examples.sample.SampleApi.Cancel;
import dev.balsa.examples.sample.SampleApi.Command;
import dev.balsa.examples.sample.SampleApi.GetReservation;
import dev.balsa.examples.sample.SampleApi.GetStock;
import dev.balsa.examples.sample.SampleApi.GetTotals;
import dev.balsa.examples.sample.SampleApi.ListStock;
import dev.balsa.examples.sample.SampleApi.Query;
import dev.balsa.examples.sample.SampleApi.Reservation;
import dev.balsa.examples.sample.SampleApi.Reserve;
import dev.balsa.examples.sample.SampleApi.Restock;
import dev.balsa.examples.sample.SampleApi.Result;
import dev.balsa.examples.sample.SampleApi.Ship;
import dev.balsa.examples.sample.SampleApi.Stock;
import dev.balsa.examples.sample.SampleApi.StockPage;
import dev.balsa.examples.sample.SampleApi.Totals;
import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.MigrationFiles;
import dev.balsa.jdbc.RowMapper;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.Report;
import dev.balsa.remote.QueryHandler;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state machine. Every member applies the same commands to its own database, and must compute
 * the same rows and results:
 *
 * <ul>
 *   <li>Keep all state in the database, and none in fields.
 *   <li>Use no clock, random numbers, files or network. For the time, call {@code now()}.
 *   <li>Order rows by a unique key.
 *   <li>Reject a bad command with a {@link RejectedException}, which undoes its writes. Any other
 *       exception halts the service.
 * </ul>
 *
 * <p>Once a release is deployed, the next one must carry it, as README.md shows.
 *
 * <p>Balsa makes one call at a time, so the methods need no locks.
 */
public final class SampleMachine extends JdbcMachine<Command, Result> implements Timed, Versioned {
  /** Answers all queries. Mark one that reads many rows as a report, or commands wait for it. */
  public static final QueryHandler<SampleMachine, Query, Result> QUERIES =
      QueryHandler.of(SampleMachine::answer)
          .withReport(GetTotals.class, SampleMachine::totals)
          .withPreviousRelease(PROTOCOL);

  private static final MigrationFiles SQL_FILES =
      MigrationFiles.load(SampleMachine.class, "db/migration");

  /** Commands wait while rows are deleted, and the WAL needs space for all pages that change. */
  static final int DELETE_BATCH = 100;

  /** With *, a column that a later version adds fills the component of that name in Stock. */
  private static final String SELECT_STOCK = "SELECT * FROM stock ";

  public SampleMachine() {
    super(SqlDatabase.sqlite(), PROTOCOL.commands(), PROTOCOL.results(), SQL_FILES.schema());
    // Until the version is raised, the kept release runs all commands and timers.
    runPreviousRelease();
  }

  /** The number of the newest SQL file. Balsa uses the kept release's plus 1 if that is higher. */
  @Override
  public int supportedVersion() {
    return SQL_FILES.latestVersion();
  }

  @Override
  public List<Migration> migrations() {
    return SQL_FILES.migrations();
  }

  @Override
  protected Result apply(Command command, long index) {
    return switch (command) {
      case Restock restock -> restock(restock.item(), restock.quantity());
      // A command's log index is unique and the same on all members, so it makes a good id.
      case Reserve reserve -> reserve(index, reserve.item(), reserve.quantity());
      case Ship ship -> ship(ship.reservationId());
      case Cancel cancel -> cancel(cancel.reservationId());
    };
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return queryInstant("SELECT MIN(expires_at) FROM reservations");
  }

  /** Deletes old rows in batches. Balsa calls it again for as long as a deadline is overdue. */
  @Override
  public void onTime(Instant now) {
    String expired =
        "SELECT id FROM reservations WHERE expires_at <= ? ORDER BY expires_at, id LIMIT ?";
    for (long id : query(expired, row -> row.getLong("id"), now, DELETE_BATCH)) {
      endReservation(id);
    }
  }

  /** Answers a query. Only one member runs it, so it must not write. */
  Result answer(Query query) {
    return switch (query) {
      case GetStock get -> {
        checkItem(get.item());
        yield stock(get.item());
      }
      case ListStock list -> stockPage(list.afterItem());
      case GetReservation get -> reservation(get.reservationId());
      case GetTotals _ -> throw new IllegalStateException("QUERIES runs this as a report");
    };
  }

  /** Its lambda runs on another thread, so it uses only the reader. */
  Report<Totals> totals(GetTotals query) {
    String sums =
        """
        SELECT COUNT(*) AS items, COALESCE(SUM(on_hand), 0) AS on_hand,
          COALESCE(SUM(reserved), 0) AS reserved
        FROM stock
        """;
    return sqlReport(reader -> reader.queryFirst(sums, RowMapper.of(Totals.class)).orElseThrow());
  }

  /** The simulation's invariant. It reads every row, so no command or query calls it. */
  boolean areReservationsConsistent() {
    String wrongItems =
        """
        SELECT item FROM stock
        WHERE reserved > on_hand
          OR reserved <> (SELECT COALESCE(SUM(quantity), 0) FROM reservations WHERE item = stock.item)
        ORDER BY item
        """;
    return queryFirst(wrongItems, row -> row.getString("item")).isEmpty();
  }

  private Stock restock(String item, long quantity) {
    checkItem(item);
    checkQuantity(quantity);
    // Both numbers are at most MAX_QUANTITY, so their sum cannot overflow.
    long onHand = stock(item).onHand() + quantity;
    if (onHand > MAX_QUANTITY) {
      throw RejectedException.of(
          "stock-full", "at most " + MAX_QUANTITY + " units can be on hand, not " + onHand);
    }
    update(
        "INSERT INTO stock (item, on_hand) VALUES (?, ?)"
            + " ON CONFLICT (item) DO UPDATE SET on_hand = excluded.on_hand",
        item,
        onHand);
    return stock(item);
  }

  private Reservation reserve(long id, String item, long quantity) {
    checkItem(item);
    checkQuantity(quantity);
    long available = stock(item).available();
    if (quantity > available) {
      throw RejectedException.of(
          "out-of-stock", "only " + available + " units are available, not " + quantity);
    }
    update(
        "INSERT INTO reservations (id, item, quantity, expires_at) VALUES (?, ?, ?, ?)",
        id,
        item,
        quantity,
        now().plus(RESERVATION_TIME));
    update("UPDATE stock SET reserved = reserved + ? WHERE item = ?", quantity, item);
    return new Reservation(id, item, quantity);
  }

  private Stock ship(long reservationId) {
    Reservation reservation = endReservation(reservationId);
    update(
        "UPDATE stock SET on_hand = on_hand - ? WHERE item = ?",
        reservation.quantity(),
        reservation.item());
    return stock(reservation.item());
  }

  private Stock cancel(long reservationId) {
    return stock(endReservation(reservationId).item());
  }

  private Reservation endReservation(long id) {
    Reservation reservation = reservation(id);
    update("DELETE FROM reservations WHERE id = ?", id);
    update(
        "UPDATE stock SET reserved = reserved - ? WHERE item = ?",
        reservation.quantity(),
        reservation.item());
    return reservation;
  }

  private Stock stock(String item) {
    return queryFirst(SELECT_STOCK + "WHERE item = ?", RowMapper.of(Stock.class), item)
        .orElse(new Stock(item, 0, 0));
  }

  /** Commands wait while a query runs, so no query reads an unbounded list. */
  private StockPage stockPage(String afterItem) {
    String select = SELECT_STOCK + "WHERE item > ? ORDER BY item LIMIT ?";
    return new StockPage(query(select, RowMapper.of(Stock.class), afterItem, PAGE_SIZE));
  }

  private Reservation reservation(long id) {
    return queryFirst(
            "SELECT id AS reservation_id, item, quantity FROM reservations WHERE id = ?",
            RowMapper.of(Reservation.class),
            id)
        .orElseThrow(
            () -> RejectedException.of("unknown-reservation", "no open reservation has id " + id));
  }

  /** The message leaves out the name, which can be megabytes long. */
  private static void checkItem(String item) {
    int length = item.codePointCount(0, item.length());
    if (length < 1 || length > MAX_ITEM_LENGTH) {
      throw RejectedException.of(
          "invalid-item", "a name needs 1 to " + MAX_ITEM_LENGTH + " characters, not " + length);
    }
  }

  private static void checkQuantity(long quantity) {
    if (quantity < 1 || quantity > MAX_QUANTITY) {
      throw RejectedException.of(
          "invalid-quantity", "a quantity must be 1 to " + MAX_QUANTITY + ", not " + quantity);
    }
  }
}
