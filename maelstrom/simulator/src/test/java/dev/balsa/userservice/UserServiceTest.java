// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The simulator as a user meets it: outside Balsa's packages, through the public API. */
@Tag("slow")
class UserServiceTest {
  private static Simulation<Long> simulation(DepositService service) {
    return Simulation.of(service).duration(Duration.ofSeconds(20)).seeds(3);
  }

  private static SimulationFailure failure(Simulation<?> simulation, int seeds) {
    return catchThrowableOfType(SimulationFailure.class, () -> simulation.seeds(seeds).check());
  }

  @Test
  void deduplicatedRetriesAndAFencedJobPass() {
    List<String> trace = new ArrayList<>();
    simulation(new DepositService.Audited(true)).check();
    assertThat(
            simulation(new DepositService.Audited(true))
                .duration(Duration.ofSeconds(5))
                .trace(trace::add)
                .run(1)
                .violation())
        .isNull();
    assertThat(String.join("\n", trace))
        .contains("reply lost", "retry", "\"deposit 1 1\"", "\"audit ")
        .doesNotContain("[B@");
  }

  @Test
  void missingDeduplicationIsFoundWithoutFaults() {
    Supplier<Deposits> machines =
        () ->
            new Deposits() {
              @Override
              long deposit(long client, long sequence) {
                return balances.merge(client, 1L, Long::sum);
              }
            };
    assertThat(failure(simulation(new DepositService(machines)).faults(Faults.none()), 1))
        .hasMessageContaining("Linearizability: on ");
  }

  private static Deposits withoutSessionsInSnapshots() {
    return new Deposits() {
      @Override
      public void restore(InputStream in) throws IOException {
        super.restore(in);
        sequences.clear();
      }
    };
  }

  @Test
  void aDivergenceNamesBothMembersTheirRestoresAndTheLines() {
    assertThat(
            failure(
                    simulation(
                        new DepositService.Described(UserServiceTest::withoutSessionsInSnapshots)),
                    50)
                .result()
                .violation())
        .containsPattern("member \\d+ and member \\d+ have different states after index \\d+")
        .containsPattern("member \\d+ restored a snapshot of index \\d+, at [\\d.]+ ms")
        .containsPattern(
            "(?s)only member \\d+: account (\\d) = .*only member \\d+: account \\1 = ");
  }

  @Test
  void aMemberThatDiffersFromItsEarlierRunIsLabelledTwice() {
    AtomicInteger made = new AtomicInteger();
    Supplier<Deposits> machines =
        () -> {
          Deposits machine = new Deposits();
          machine.balances.put(99L, (long) made.incrementAndGet());
          return machine;
        };
    Simulation<Long> alone = simulation(new DepositService.Described(machines)).members(1);
    assertThat(alone.faults(Faults.powerCuts()).run(1).violation())
        .contains("member 1 (earlier) and member 1 (now) have different states")
        .contains("only member 1 (earlier): account 99", "only member 1 (now): account 99");
  }

  @Test
  void anUnfencedJobBreaksTheInvariant() {
    // Few seeds show it, so the search starts at one that did.
    assertThat(failure(simulation(new DepositService.Audited(false)).firstSeed(26), 100))
        .hasMessageContaining("Invariant: member ")
        .hasMessageContaining("an audit by a deposed leader");
  }

  @Test
  void aDigestLetsEqualStatesWriteDifferentSnapshots() {
    AtomicInteger made = new AtomicInteger();
    Supplier<Deposits> machines =
        () ->
            new Deposits() {
              {
                term = made.incrementAndGet();
              }
            };
    assertThat(failure(simulation(new DepositService(machines)), 1))
        .hasMessageContaining("the snapshots differ at byte 7")
        .hasMessageContaining("override Service.describeState");
    class Digested extends DepositService {
      private final Function<Deposits, Object> digested;

      Digested(Function<Deposits, Object> digested) {
        super(machines);
        this.digested = digested;
      }

      @Override
      public byte[] stateDigest(Deposits machine) {
        return digested.apply(machine).toString().getBytes(StandardCharsets.UTF_8);
      }
    }
    assertThat(simulation(new Digested(machine -> machine.balances)).run(1).violation()).isNull();
    assertThat(failure(simulation(new Digested(machine -> machine.term)), 1))
        .hasMessageContaining("the digests differ");
  }

  private static final class Resource extends Deposits implements AutoCloseable {
    private final boolean isBroken;
    private int closes;

    Resource(boolean isBroken) {
      this.isBroken = isBroken;
    }

    @Override
    long deposit(long client, long sequence) {
      return super.deposit(client, sequence) / (isBroken ? 0 : 1);
    }

    @Override
    public void close() {
      closes++;
    }
  }

  private static SeedResult runAndCheckCloses(boolean isBroken, int atLeast) {
    List<Resource> made = new ArrayList<>();
    Supplier<Deposits> machines =
        () -> {
          made.add(new Resource(isBroken));
          return made.get(made.size() - 1);
        };
    SeedResult result = simulation(new DepositService(machines)).faults(Faults.powerCuts()).run(1);
    assertThat(made).hasSizeGreaterThanOrEqualTo(atLeast).allMatch(machine -> machine.closes == 1);
    return result;
  }

  @Test
  void everyMachineIsClosedOnce() {
    assertThat(runAndCheckCloses(false, 10).violation()).isNull();
  }

  @Test
  void theUsersFrameComesFirst() {
    List<String> lines = runAndCheckCloses(true, 3).violation().lines().toList();
    assertThat(lines.get(0)).endsWith("java.lang.ArithmeticException: / by zero");
    assertThat(lines.get(1)).contains("UserServiceTest$Resource.deposit(UserServiceTest.java:");
  }

  @Test
  void anExceptionWithoutAStackTraceComesFirstWithTheOptionThatRestoresIt() {
    // What the JVM throws in compiled code, unless that option is set.
    RuntimeException preallocated = new NullPointerException();
    preallocated.setStackTrace(new StackTraceElement[0]);
    Supplier<Deposits> machines =
        () ->
            new Deposits() {
              @Override
              long deposit(long client, long sequence) {
                throw preallocated;
              }
            };
    assertThat(failure(simulation(new DepositService(machines)), 1))
        .hasMessageContaining(
            """
            java.lang.NullPointerException
                the JVM omitted the stack trace; run again with -XX:-OmitStackTraceInFastThrow
            """)
        .hasMessageNotContaining(": null");
  }
}
