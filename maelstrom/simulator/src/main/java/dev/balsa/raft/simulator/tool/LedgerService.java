// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Service;
import java.util.function.Supplier;

/** The ledger and what its clients should be told: each client's entry is a part of its own. */
public record LedgerService(Supplier<? extends Ledger> machines)
    implements Service<Ledger, Long, LedgerService.Input, Ledger.Entry> {
  static final int READ_ONE_IN = 3;
  static final int CLIENTS = 4;

  /**
   * What is asked for.
   *
   * @param client of which client's entry
   * @param put what is put there; 0 if the entry is only read
   */
  public record Input(long client, long put) {
    @Override
    public String toString() {
      return put == 0 ? "read " + client : "put " + put + " for " + client;
    }
  }

  @Override
  public Ledger machine() {
    return machines.get();
  }

  @Override
  public Call<Ledger, Long, Input, Ledger.Entry> call(Chance chance, long client, long sequence) {
    if (chance.oneIn(READ_ONE_IN)) {
      long owner = chance.between(1, CLIENTS);
      return Call.read(new Input(owner, 0), ledger -> ledger.entry(owner));
    }
    return Call.command(
        new Input(client, sequence),
        Ledger.put(chance, client, sequence),
        count -> new Ledger.Entry(sequence, count));
  }

  @Override
  public Model<Ledger.Entry, Input, Ledger.Entry> model() {
    return new LedgerModel();
  }

  private static final class LedgerModel implements Model<Ledger.Entry, Input, Ledger.Entry> {
    @Override
    public Ledger.Entry initial() {
      return new Ledger.Entry(0, 0);
    }

    @Override
    public Step<Ledger.Entry, Ledger.Entry> step(Ledger.Entry state, Input input) {
      Ledger.Entry next = input.put == 0 ? state : new Ledger.Entry(input.put, state.count() + 1);
      return new Step<>(next, next);
    }

    @Override
    public Object key(Input input) {
      return input.client;
    }

    @Override
    public boolean isReadOnly(Input input) {
      return input.put == 0;
    }
  }
}
