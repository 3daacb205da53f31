// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.examples.ledger.Command.AccrueInterest;
import dev.balsa.examples.ledger.Command.Deposit;
import dev.balsa.examples.ledger.Command.Transfer;
import dev.balsa.raft.service.Codec;
import dev.balsa.rocksdb.RocksMachine;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;

/** The state machine of one shard. An account that has never been used has a balance of 0. */
@NullMarked
class Accounts extends RocksMachine<Command, Accounts.Result> {
  /** The most that a shard holds: 2^53 - 1, which every JSON parser reads exactly. */
  static final long MAX_CENTS = (1L << 53) - 1;

  /** The balance of the account that was credited or debited, and why nothing changed, or "". */
  record Result(long balance, String declined) {}

  /** The sum of the balances, and the interest on it. Each period must be accrued exactly once. */
  record Summary(long total, long interest, long lastPeriod, long periodsAccrued) {}

  Accounts() {
    super(Command.CODEC, Codec.of(Result.class));
  }

  @Override
  protected Result apply(Command command, long index) throws RocksDBException {
    if (command instanceof Deposit deposit) {
      return deposit(deposit.account(), deposit.amount());
    } else if (command instanceof Transfer transfer) {
      return transfer(transfer.from(), transfer.to(), transfer.amount());
    }
    write("interest", Math.min(MAX_CENTS, read("interest") + read("total") / 10_000));
    write("lastPeriod", ((AccrueInterest) command).period());
    write("periodsAccrued", read("periodsAccrued") + 1);
    return new Result(read("interest"), "");
  }

  private Result deposit(String account, long amount) throws RocksDBException {
    if (amount < 1) {
      return notPositive(account, amount);
    }
    // No balance exceeds the total, so this one check rules out every overflow.
    long capacity = MAX_CENTS - read("total");
    if (amount > capacity) {
      return new Result(
          balance(account), "the shard can take " + capacity + " more cents; use another shard");
    }
    write("total", read("total") + amount);
    return new Result(add(account, amount), "");
  }

  private Result transfer(String from, String to, long amount) throws RocksDBException {
    if (amount < 1) {
      return notPositive(from, amount);
    }
    long balance = balance(from);
    if (amount > balance) {
      return new Result(balance, from + " has " + balance + " cents, less than " + amount);
    }
    add(to, amount);
    return new Result(add(from, -amount), "");
  }

  /** For a caller other than the HTTP API: a negative amount would pass the other checks. */
  private Result notPositive(String account, long amount) {
    return new Result(balance(account), "the amount must be at least 1 cent, but is " + amount);
  }

  private long add(String account, long amount) throws RocksDBException {
    long balance = balance(account) + amount;
    write("account/" + account, balance);
    return balance;
  }

  long balance(String account) {
    return read("account/" + account);
  }

  Summary summary() {
    return new Summary(read("total"), read("interest"), read("lastPeriod"), read("periodsAccrued"));
  }

  private long read(String key) {
    byte[] value = get(key.getBytes(UTF_8));
    return value == null ? 0 : ByteBuffer.wrap(value).getLong();
  }

  private void write(String key, long value) throws RocksDBException {
    put(key.getBytes(UTF_8), Codec.LONG.encode(value));
  }
}
