// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.examples.counter.manual.SimulatedPagesTest.Account;
import dev.balsa.examples.counter.manual.SimulatedPagesTest.Change;
import dev.balsa.examples.counter.manual.SimulatedPagesTest.Command;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The README's bug. Writes its picture to {@code target/simulation/stale-read.svg}, of which {@code
 * docs/1-start/stale-read.svg} is a copy. To run it alone:
 *
 * <pre>
 * mvn -pl examples/counter -am test -Dtest=StaleReadTest -Dsurefire.failIfNoSpecifiedTests=false
 * </pre>
 */
@Tag("slow")
@Tag("always")
class StaleReadTest {
  /**
   * Any seed will do as the first. This one fails, and its last moments show each kind of fault.
   */
  private static final long FIRST_SEED = 23;

  // The widths of the row names and of the end of the drawing, in pixels.
  private static final int NAMES = 100;
  private static final int END = 790;

  /** A deposit of 0 is a read. */
  record Request(long cents) {
    @Override
    public String toString() {
      return cents == 0 ? "read" : "add " + cents;
    }
  }

  static CompletableFuture<Long> readOnLeader(RaftNode<?> node, Supplier<Long> balance) {
    boolean isLeader = node.readyTerm() > 0;
    return isLeader ? node.readLocally(balance) : node.read(balance); // saves a round trip
  }

  record Bank(BiFunction<RaftNode<?>, Supplier<Long>, CompletableFuture<Long>> read)
      implements Service<Account, Applied<Long>, Request, Long> {
    @Override
    public Account machine() {
      return new Account();
    }

    @Override
    public Call<Account, Applied<Long>, Request, Long> call(
        Chance chance, long client, long sequence) {
      if (chance.oneIn(2)) {
        return Call.request(
            new Request(0), at -> read.apply(at.node(), () -> at.machine().balance));
      }
      long cents = chance.between(1, 9);
      return Call.typed(new Request(cents), Codec.of(Command.class), new Change(cents), sum -> sum);
    }

    @Override
    public Model<Long, Request, Long> model() {
      return Model.of(0L, (sum, next) -> new Model.Step<>(sum + next.cents, sum + next.cents));
    }
  }

  static Simulation<?> simulation(Bank bank) {
    return Simulation.of(bank).members(3).clients(2).duration(Duration.ofSeconds(5));
  }

  @Test
  void aLeaderAnswersWithAnOldBalance() throws IOException {
    Simulation<?> wrong = simulation(new Bank(StaleReadTest::readOnLeader));
    SimulationFailure failure =
        catchThrowableOfType(
            SimulationFailure.class, () -> wrong.firstSeed(FIRST_SEED).seeds(500).check());

    assertThat(failure).hasMessageFindingMatch("no place for\\s+#\\d+ process \\d+: read -> ");
    System.out.println(failure.getMessage());
    String svg = endOfDrawing(failure.result().picture());
    assertThat(svg).contains("leads term");
    Files.writeString(Simulation.directory().resolve("stale-read.svg"), svg);

    Simulation<?> right = simulation(new Bank(RaftNode::read));
    assertThat(right.run(failure.result().seed()).violation()).isNull();
  }

  /** What a browser shows of the page's drawing, with the row names and the style sheet. */
  private static String endOfDrawing(String page) {
    Matcher svg =
        Pattern.compile("(?s)<svg [^>]*width=\"(\\d+)\" height=\"(\\d+)\">(.*)</svg>")
            .matcher(page);
    assertThat(svg.find()).isTrue();
    String drawing = svg.group(3);
    return """
        <svg xmlns="http://www.w3.org/2000/svg" width="%1$s" height="%2$s" viewBox="0 0 %1$s %2$s">
        %3$s%4$s
        <svg x="%5$s" width="%6$s" viewBox="%7$s 0 %6$s %2$s">%8$s</svg>
        </svg>
        """
        .formatted(
            NAMES + END,
            svg.group(2),
            page.substring(page.indexOf("<style>"), page.indexOf("</head>")),
            drawing.lines().filter(line -> line.contains(" x=\"16\" ")).collect(joining("\n")),
            NAMES,
            END,
            Math.max(NAMES, Integer.parseInt(svg.group(1)) - END),
            drawing);
  }
}
