// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The built-in ledger with client sessions that expire within seconds. The model counts each
 * client's puts, so it sees one that is applied twice or lost.
 */
@NullMarked
public class SessionService
    implements Service<
        SessionService.TypedLedger, Applied<Long>, LedgerService.Input, Ledger.Entry> {

  /** A ledger that takes {@link Ledger#put} commands through a {@link TypedClient}. */
  public interface TypedLedger extends StateMachine<Applied<Long>> {
    Ledger.Entry entry(long client);

    /** As {@link Service#describeState}. */
    @Nullable String describe();
  }

  private final Supplier<? extends TypedLedger> machines;

  public SessionService(Supplier<? extends TypedLedger> machines) {
    this.machines = machines;
  }

  @Override
  public TypedLedger machine() {
    return machines.get();
  }

  @Override
  public Call<TypedLedger, Applied<Long>, LedgerService.Input, Ledger.Entry> call(
      Chance chance, long client, long sequence) {
    if (chance.oneIn(LedgerService.READ_ONE_IN)) {
      long owner = chance.between(1, LedgerService.CLIENTS);
      return Call.read(new LedgerService.Input(owner, 0), ledger -> ledger.entry(owner));
    }
    LedgerService.Input input = new LedgerService.Input(client, sequence);
    byte[] put = Ledger.put(chance, client, sequence);
    Function<Long, Ledger.Entry> output = count -> new Ledger.Entry(sequence, count);
    // Deduplication would hide a batch that is applied again after a restart.
    return chance.oneIn(4)
        ? Call.typed(input, Codec.BYTES, put, output)
        : Call.inSession(input, Codec.BYTES, put, output);
  }

  @Override
  public Model<?, LedgerService.Input, Ledger.Entry> model() {
    return new LedgerService(Ledger::new).model();
  }

  @Override
  public @Nullable String describeState(TypedLedger ledger) {
    return ledger.describe();
  }

  /**
   * Leaders set a time to live of 2, 4 or 8 s. A shorter one would fill the log with clock ticks.
   */
  @Override
  public NodeListener onStart(Replica<TypedLedger, Applied<Long>> replica) {
    return new NodeListener() {
      @Override
      public void onLeaderReady(long group, long term) {
        var _ = TypedClient.of(Codec.BYTES, replica.node()).changeLimits(limitsIn(term));
      }
    };
  }

  static SessionLimits limitsIn(long term) {
    return SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(2L << (term / 2 % 3)));
  }
}
