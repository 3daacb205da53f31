// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.examples.ledger.Command.AccrueInterest;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDBException;

/** The ledger passes the simulator, and fails it with any of four bugs. */
@Tag("slow")
class SimulatedLedgerTest {
  private static final int SEEDS = 5;

  /** A search ends at its first failure, usually within three seeds. */
  private static final int MAX_SEEDS = 40;

  private static Simulation<?> swarm(LedgerService service) {
    return Simulation.of(service).clients(4).members(3).faults(Faults.swarm()).seeds(SEEDS);
  }

  /**
   * A missing fence shows only if the job runs during a transfer, which takes the swarm tens of
   * seeds. The times are irregular, or the job would keep a fixed distance from them.
   */
  private static Simulation<?> transfers(LedgerService service) {
    Random random = new Random(1);
    String[] faults =
        LongStream.iterate(1_000, at -> at < 10_000, at -> at + 50 + random.nextInt(100))
            .mapToObj(millis -> "transfer " + millis * 1_000_000 + " 0 " + millis)
            .toArray(String[]::new);
    return swarm(service).faults(Faults.exactly(faults)).duration(Duration.ofSeconds(10)).seeds(3);
  }

  private static String failureOf(Simulation<?> simulation) {
    SimulationFailure failure = catchThrowableOfType(SimulationFailure.class, simulation::check);
    assertThat(failure).as("the simulator's failure").isNotNull();
    failure.getMessage().lines().limit(8).forEach(System.out::println);
    return failure.getMessage();
  }

  @Test
  void theLedgerIsCorrectInOneShortSeed() {
    Simulation<?> simulation = swarm(new LedgerService()).duration(Duration.ofSeconds(5)).seeds(1);
    assertThat(simulation.check().acknowledged()).isPositive();
  }

  @Test
  void theLedgerIsCorrectUnderFaults() {
    SimulationReport report = swarm(new LedgerService()).check();
    System.out.println(report);
    assertThat(report.vacuous()).isLessThan(SEEDS);
    assertThat(report.crashes()).isGreaterThan(SEEDS);
    assertThat(report.marks()).containsKey("a snapshot is restored");
  }

  @Test
  void theLedgerIsCorrectUnderLeadershipTransfers() {
    SimulationReport report = transfers(new LedgerService()).check();
    System.out.println(report);
    assertThat(report.leaders()).isGreaterThan(50);
    assertThat(report.undecided()).isZero();
  }

  @Test
  void findsMissingDeduplication() {
    LedgerService buggy =
        new LedgerService() {
          @Override
          Shard newShard(RaftNode<Applied<Result>> node, Accounts accounts) {
            return new Shard(node, accounts, Duration.ZERO, INTEREST_EVERY) {
              @Override
              CompletableFuture<Applied<Result>> submit(String key, Command command) {
                return client.propose(command);
              }
            };
          }
        };
    assertThat(failureOf(swarm(buggy).seeds(MAX_SEEDS))).contains("Linearizability");
  }

  @Test
  void findsSessionsMissingFromTheSnapshot() {
    class LosesSessions extends LedgerService.SimulatedAccounts {
      @Override
      protected void installDatabase(Path checkpoint, long index)
          throws IOException, RocksDBException {
        super.installDatabase(checkpoint, index);
        List<byte[]> keys = new ArrayList<>();
        readSessionRows((key, row) -> keys.add(key));
        for (byte[] key : keys) {
          deleteSessionRow(key);
        }
        commit(index);
      }
    }
    LedgerService buggy =
        new LedgerService() {
          @Override
          public Accounts machine() {
            return new LosesSessions();
          }
        };
    // In some seeds the comparison of states finds the missing rows before the machine does.
    String failure = "";
    for (long seed = 1; seed <= MAX_SEEDS && !failure.contains("failed in install"); seed++) {
      String violation = swarm(buggy).run(seed).violation();
      if (violation != null) {
        failure = violation;
        assertThat(failure).containsAnyOf("it has no rows", "session row");
      }
    }
    assertThat(failure)
        .contains("failed in install", "session table is inconsistent: it has no rows");
  }

  @Test
  void findsAnIndexThatIsNotStoredWithTheState() {
    class WritesTwice extends LedgerService.SimulatedAccounts {
      private long stored;

      @Override
      protected long openDatabase(MachineContext context) throws IOException, RocksDBException {
        stored = super.openDatabase(context);
        return stored;
      }

      @Override
      protected void commit(long index) throws RocksDBException {
        super.commit(stored); // the changes
        super.commit(index); // the index
        stored = index;
      }
    }
    LedgerService buggy =
        new LedgerService() {
          @Override
          public Accounts machine() {
            return new WritesTwice();
          }
        };
    assertThat(failureOf(swarm(buggy).seeds(MAX_SEEDS)))
        .containsAnyOf("opened its database", "interest periods accrued");
  }

  /** The job still stops when it sees that its term is over. Only the fence is missing. */
  @Test
  void findsALeaderJobWithoutFencing() {
    LedgerService buggy =
        new LedgerService() {
          @Override
          Shard newShard(RaftNode<Applied<Result>> node, Accounts accounts) {
            return new Shard(node, accounts, Duration.ZERO, INTEREST_EVERY) {
              @Override
              CompletableFuture<Applied<Result>> propose(long term, AccrueInterest command) {
                return client.propose(command);
              }
            };
          }
        };
    assertThat(failureOf(transfers(buggy))).contains("interest periods accrued");
  }
}
