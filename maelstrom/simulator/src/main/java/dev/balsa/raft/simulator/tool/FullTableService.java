// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Replica;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link SessionService} of the profile {@code mixed}. Its clients also use {@code execute},
 * and in every other term its session table is full for a while. The model counts each client's
 * puts, so it sees one that runs twice, or that runs although it was rejected.
 */
@NullMarked
public class FullTableService extends SessionService {
  private static final int EXECUTE_ONE_IN = 4;
  private static final Duration FULL_TIME = Duration.ofSeconds(1);

  public FullTableService(Supplier<? extends TypedLedger> machines) {
    super(machines);
  }

  @Override
  public Call<TypedLedger, Applied<Long>, LedgerService.Input, Ledger.Entry> call(
      Chance chance, long client, long sequence) {
    if (!chance.oneIn(EXECUTE_ONE_IN)) {
      return super.call(chance, client, sequence);
    }
    byte[] put = Ledger.put(chance, client, sequence);
    Duration retryTime = Duration.ofMillis(chance.between(0, 2_000));
    return Call.request(
        new LedgerService.Input(client, sequence),
        replica ->
            execute(replica, put, retryTime)
                .thenApply(applied -> new Ledger.Entry(sequence, applied.value())));
  }

  CompletableFuture<Applied<Long>> execute(
      Replica<TypedLedger, Applied<Long>> replica, byte[] put, Duration retryTime) {
    return TypedClient.of(Codec.BYTES, replica.node()).withRetryTime(retryTime).execute(put);
  }

  @Override
  public NodeListener onStart(Replica<TypedLedger, Applied<Long>> replica) {
    return new NodeListener() {
      @Override
      public void onLeaderReady(long group, long term) {
        SessionLimits usual = limitsIn(term);
        // Too few sessions in one term, and too few bytes in the next such term.
        SessionLimits small = term % 4 == 0 ? usual.withMaxSessions(2) : usual.withMaxBytes(300);
        var _ =
            TypedClient.of(Codec.BYTES, replica.node()).changeLimits(term % 2 == 0 ? small : usual);
        if (term % 2 == 0) {
          raiseLater(replica.node(), term);
        }
      }
    };
  }

  /** Tries until it succeeds, or another leader is responsible. */
  private static void raiseLater(RaftNode<Applied<Long>> node, long term) {
    var _ =
        node.after(FULL_TIME)
            .thenCompose(none -> TypedClient.of(Codec.BYTES, node).changeLimits(limitsIn(term)))
            .whenComplete(
                (none, failure) -> {
                  if (failure != null && node.readyTerm() == term) {
                    raiseLater(node, term);
                  }
                });
  }
}
