// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Replica;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.Workload;
import dev.balsa.raft.simulator.tool.LedgerService.Input;
import dev.balsa.raft.simulator.tool.SessionService.TypedLedger;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The built-in services with sessions, as they are and with injected bugs. */
@Tag("slow")
class DurableServiceTest {
  private static Simulation<?> simulation(Supplier<DurableLedger> machines) {
    return Simulation.of(new SessionService(machines)).duration(Duration.ofSeconds(30));
  }

  private static SimulationFailure failure(Supplier<DurableLedger> machines) {
    return catchThrowableOfType(
        SimulationFailure.class, () -> simulation(machines).seeds(50).check());
  }

  @Test
  void theDurableLedgerSurvivesTheSwarm() {
    SimulationReport report = BuiltIn.DURABLE.simulation().seeds(12).check();
    assertThat(report.faults())
        .containsKeys(
            "crash-in-apply",
            "crash-in-maintenance",
            "lost-database",
            "older-database",
            "power-cut");
    assertThat(report.vacuous()).isLessThanOrEqualTo(2);
  }

  @Test
  void sessionsInMemorySurviveTheSwarmAndExpire() {
    BuiltIn.SESSIONS.simulation().seeds(5).check();
    List<String> trace = new ArrayList<>();
    BuiltIn.SESSIONS
        .simulation()
        .faults(Faults.none())
        .duration(Duration.ofSeconds(30))
        .trace(trace::add)
        .run(1);
    assertThat(trace).anyMatch(line -> line.contains("SESSION_EXPIRED"));
  }

  @Test
  void aSeedReplaysAndLeavesNoFilesOrOpenMachines() {
    List<Path> directories = new ArrayList<>();
    AtomicInteger closes = new AtomicInteger();
    Simulation<?> simulation =
        simulation(
                () ->
                    new DurableLedger() {
                      private boolean isOpen;

                      @Override
                      protected long openDatabase(MachineContext context) throws IOException {
                        isOpen = true;
                        directories.add(context.directory());
                        return super.openDatabase(context);
                      }

                      @Override
                      public void close() {
                        // The power may fail during a start, before the machine is opened.
                        closes.addAndGet(isOpen ? 1 : 0);
                      }
                    })
            .faults(Faults.tornPowerCuts());
    SeedResult result = simulation.run(1);
    assertThat(result.violation()).isNull();
    assertThat(simulation.run(1).traceHash()).isEqualTo(result.traceHash());
    assertThat(directories)
        .hasSize(closes.get())
        .hasSizeGreaterThan(20)
        .allSatisfy(data -> assertThat(data.getParent().getParent().getParent()).doesNotExist());
  }

  @Test
  void anIndexThatIsWrittenSeparatelyIsFound() {
    assertThat(
            failure(
                () ->
                    new DurableLedger() {
                      @Override
                      protected void commit(long index) throws IOException {
                        writePending();
                        super.commit(index);
                      }
                    }))
        .hasMessageContaining("have different states")
        .hasMessageContaining("opened its database at index");
  }

  @Test
  void anInstallationThatDropsTheSessionsIsFound() {
    Simulation<?> simulation =
        simulation(
            () ->
                new DurableLedger() {
                  @Override
                  protected void installDatabase(Path directory, long index) throws IOException {
                    super.installDatabase(directory, index);
                    readSessionRows((key, value) -> deleteSessionRow(key));
                    writePending();
                  }
                });
    String refusal = "it has no rows at index";
    String violation = "";
    for (long seed = 1; seed <= 50 && !violation.contains(refusal); seed++) {
      violation = Objects.requireNonNullElse(simulation.run(seed).violation(), "");
      if (!violation.isEmpty() && !violation.contains(refusal)) {
        // The comparison of states may find the missing rows before the library does.
        assertThat(violation)
            .as("seed %s", seed)
            .contains("have different states", "right after installing a checkpoint")
            .containsPattern("only member [0-9]+: session/");
      }
    }
    assertThat(violation).contains(refusal);
  }

  @Test
  void anInstallationThatKeepsTheOldSessionsIsFound() {
    assertThat(
            failure(
                () ->
                    new DurableLedger() {
                      @Override
                      protected void installDatabase(Path directory, long index)
                          throws IOException {
                        List<byte[][]> old = new ArrayList<>();
                        readSessionRows((key, value) -> old.add(new byte[][] {key, value}));
                        super.installDatabase(directory, index);
                        if (!old.isEmpty()) {
                          readSessionRows((key, value) -> deleteSessionRow(key));
                          old.forEach(row -> putSessionRow(row[0], row[1]));
                          writePending();
                        }
                      }
                    }))
        .hasMessageContaining("right after installing a checkpoint")
        .hasMessageContaining("installed a checkpoint of index")
        .hasMessageContaining(": session/");
  }

  @Test
  void aDatabaseThatLosesWhatItFlushedIsFound() {
    assertThat(
            failure(
                () ->
                    new DurableLedger() {
                      @Override
                      public CompletionStage<Long> flush() {
                        return CompletableFuture.completedFuture(applied);
                      }

                      private long applied;

                      @Override
                      protected void commit(long index) throws IOException {
                        applied = index;
                        super.commit(index);
                      }

                      @Override
                      protected long openDatabase(MachineContext context) throws IOException {
                        Files.deleteIfExists(context.directory().resolve("log"));
                        return super.openDatabase(context);
                      }
                    }))
        .hasMessageContaining("Durability: ")
        .hasMessageContaining("but flush or install had made index");
  }

  private interface Put {
    Call<TypedLedger, Applied<Long>, Input, Ledger.Entry> of(
        Input input, byte[] command, Function<Long, Ledger.Entry> output);
  }

  private static String violation(Put put) {
    SessionService service =
        new SessionService(SessionLedger::new) {
          @Override
          public Call<TypedLedger, Applied<Long>, Input, Ledger.Entry> call(
              Chance chance, long client, long sequence) {
            return put.of(
                new Input(client, sequence),
                Ledger.put(chance, client, sequence),
                count -> new Ledger.Entry(sequence, count));
          }

          /* Keeps the default time to live, which outlasts the retries. */
          @Override
          public NodeListener onStart(Replica<TypedLedger, Applied<Long>> replica) {
            return NodeListener.NONE;
          }
        };
    return Simulation.of(service).duration(Duration.ofSeconds(15)).run(1).violation();
  }

  @Test
  void retriesNeedAUniqueIdempotencyKey() {
    assertThat(
            violation(
                (input, put, output) ->
                    Call.once(input, Codec.BYTES, input.toString(), put, output)))
        .isNull();
    assertThat(violation((input, put, output) -> Call.once(input, Codec.BYTES, "key", put, output)))
        .contains("COMMAND_MISMATCH");
    assertThat(
            violation(
                (input, put, output) ->
                    Call.<TypedLedger, Applied<Long>, Input, Ledger.Entry>request(
                            input,
                            replica ->
                                TypedClient.of(Codec.BYTES, replica.node())
                                    .propose(put)
                                    .thenApply(applied -> output.apply(applied.value())))
                        .retried()))
        .startsWith("Linearizability: ");
  }

  @Test
  void aFailureThatTheHostOnlyLogsIsReported() {
    assertThat(
            failure(
                () ->
                    new DurableLedger() {
                      @Override
                      public Checkpoint checkpoint(Path directory) throws IOException {
                        throw new IOException("not written yet");
                      }
                    }))
        .hasMessageContaining("failed in checkpoint: java.io.IOException: not written yet");
  }

  @Test
  void aDurableMachineWithoutADigestIsRefused() {
    Workload numbers = (chance, client, sequence) -> new byte[8];
    assertThat(Simulation.of(DurableLedger::new).workload(numbers).run(1).violation())
        .contains("describeState or stateDigest");
  }
}
