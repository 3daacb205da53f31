// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.spi.StateMachine;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SimulateTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int simulate(String... arguments) {
    out.getBuffer().setLength(0);
    err.getBuffer().setLength(0);
    return Simulate.run(new PrintWriter(out, true), new PrintWriter(err, true), arguments);
  }

  private String lastLine() {
    String[] lines = out.toString().strip().split("\\R");
    return lines[lines.length - 1];
  }

  @Test
  void aSeedEndsWithItsTraceHash() {
    assertThat(simulate("--seed", "3", "--duration", "2")).isZero();
    String hash = lastLine();
    assertThat(hash).matches("trace hash [0-9a-f]{16}");
    assertThat(simulate("--seed", "3", "--duration", "2", "--trace")).isZero();
    assertThat(lastLine()).isEqualTo(hash);
    assertThat(out.toString()).contains(" receive ");
    assertThat(simulate("--seed", "4", "--duration", "2")).isZero();
    assertThat(lastLine()).isNotEqualTo(hash);
  }

  @Test
  void allProfilesHaveTheirTurn() {
    for (int seed = 6; seed < 9; seed++) {
      String number = Integer.toString(seed);
      String own = Profile.all().get(seed).name();
      assertThat(simulate("--seed", number, "--duration", "5", "--profile", own)).isZero();
      String hash = lastLine();
      assertThat(simulate("--seed", number, "--duration", "5", "--profile", "all")).isZero();
      assertThat(lastLine()).isEqualTo(hash);
    }
  }

  @Test
  void aCampaignGoesOnWhereItEnded(@TempDir Path directory) throws Exception {
    String file = directory.resolve("state").toString();
    assertThat(simulate("--seeds", "2", "--duration", "1", "--profile", "leader-isolated"))
        .isZero();
    String whole = withoutTimes(lastLine());
    assertThat(
            simulate(
                "--seeds",
                "1",
                "--duration",
                "1",
                "--profile",
                "leader-isolated",
                "--resume",
                file))
        .isZero();
    assertThat(lastLine()).startsWith("seeds 1, violations 0");
    assertThat(
            simulate(
                "--seeds",
                "2",
                "--duration",
                "1",
                "--profile",
                "leader-isolated",
                "--resume",
                file))
        .isZero();
    assertThat(withoutTimes(lastLine())).isEqualTo(whole).startsWith("seeds 2, violations 0");
    assertThat(simulate("--seeds", "3", "--profile", "calm", "--resume", file)).isEqualTo(1);
    assertThat(err.toString()).contains("is of the profile leader-isolated 1, not of calm");
    Files.delete(directory.resolve("state"));
  }

  @Test
  void anUnexpectedMarkIsNamedWithItsSeedAndIsNotCounted(@TempDir Path directory) {
    List<String> expected = new ArrayList<>(SimulationReport.allMarks());
    expected.remove("candidate becomes leader");
    String file = directory.resolve("state").toString();
    String common = " --first-seed 7 --duration 1 --profile calm --resume " + file;
    assertThat(simulate(("--seeds 2" + common).split(" "))).isZero();
    assertThat(out.toString()).hasLineCount(1);
    int reached = Integer.parseInt(lastLine().replaceAll(".*marks reached (\\d+) .*", "$1"));

    String replay = "--seed 7 --profile calm --duration 1";
    String[] report = {
      "seed 7 reached a rare state: candidate becomes leader",
      "replay with: maelstrom/bin/simulate " + replay
    };
    assertThat(linesOf(expected, "--seeds 2" + common)).startsWith(report);
    assertThat(lastLine()).contains("marks reached " + (reached - 1) + " of " + expected.size());
    assertThat(linesOf(expected, replay)).startsWith(report);
    assertThat(linesOf(expected, "--seeds 2 --json" + common))
        .singleElement()
        .asString()
        .contains("\"marksReached\":" + (reached - 1) + ",");
    assertThat(err.toString()).contains(report);
  }

  @Test
  void anImpossibleMarkIsReportedAsSuch(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("state");
    Files.writeString(
        file,
        """
        profile=swarm
        next=2
        mark.follower\\ becomes\\ leader=1
        firstSeed.follower\\ becomes\\ leader=1
        mark.leader\\ becomes\\ leader=1
        """);
    assertThat(simulate("--seeds", "1", "--resume", file.toString())).isZero();
    assertThat(out.toString())
        .contains("seed 1 reached an impossible state: follower becomes leader")
        .contains(
            "not recorded in " + file + ", reached an impossible state: leader becomes leader")
        .contains("marks reached 0 of ");
  }

  @Test
  void theStatusIsUnknownIfEverySeedIsUndecided(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("state");
    String undecided = "mark.the search for a linearization is undecided".replace(" ", "\\ ");
    Files.writeString(file, "profile=calm 1\nnext=2\nseeds=1\n" + undecided + "=1\n");
    String common = " --duration 1 --profile calm --resume " + file;
    assertThat(simulate(("--seeds 1" + common).split(" "))).isEqualTo(3);
    assertThat(err.toString()).contains("gave up in 1 of 1 seeds");
    assertThat(simulate(("--seeds 2" + common).split(" "))).isZero();
    assertThat(err.toString()).contains("gave up in 1 of 2 seeds");
  }

  private List<String> linesOf(List<String> expectedMarks, String arguments) {
    out.getBuffer().setLength(0);
    PrintWriter lines = new PrintWriter(out, true);
    assertThat(Simulate.run(expectedMarks, lines, new PrintWriter(err, true), arguments.split(" ")))
        .isZero();
    return out.toString().lines().toList();
  }

  private static String withoutTimes(String line) {
    return line.replaceAll("CPU hours [^;]*", "");
  }

  @Test
  void seedsAreTheSameWithJobsAfterAResumeAndAlone(@TempDir Path directory) {
    String common = "--duration 3 --hashes --seeds ";
    assertThat(simulate((common + 30).split(" "))).isZero();
    String alone = withoutTimes(out.toString());
    assertThat(simulate((common + "30 --jobs 3").split(" "))).isZero();
    assertThat(withoutTimes(out.toString())).isEqualTo(alone);
    assertThat(alone.lines().filter(line -> !line.startsWith("excused in "))).hasSize(31);

    String resume = " --resume " + directory.resolve("state");
    assertThat(simulate((common + 10 + resume).split(" "))).isZero();
    assertThat(simulate((common + 30 + resume).split(" "))).isZero();
    assertThat(alone).endsWith(withoutTimes(out.toString()));

    String[] last = alone.lines().toList().get(29).split(" ");
    assertThat(simulate("--duration", "3", "--seed", last[0])).isZero();
    assertThat(lastLine()).isEqualTo("trace hash " + last[1]);
  }

  @Test
  void countsAreJsonAsWell() {
    assertThat(simulate("--seeds", "1", "--duration", "1", "--profile", "calm", "--json")).isZero();
    assertThat(lastLine()).startsWith("{\"seeds\":1,\"violations\":0,").endsWith("\"faults\":{}}");
  }

  @Test
  void aServiceOfOnesOwnIsSimulated() {
    assertThat(BuiltIn.inSwarm(4)).isEqualTo(BuiltIn.PLAIN);
    assertThat(simulate("--seed", "4", "--duration", "2")).isZero();
    String hash = lastLine();
    assertThat(simulate("--seed", "4", "--duration", "2", "--state-machine", Sound.class.getName()))
        .isZero();
    assertThat(lastLine()).isEqualTo(hash);
    String[] broken = {
      "--seeds", "5", "--duration", "5", "--state-machine", Unsound.class.getName()
    };
    assertThat(simulate(broken)).isEqualTo(1);
    assertThat(out.toString()).contains("State Machine Safety");
    assertThat(lastLine()).endsWith(" --state-machine " + Unsound.class.getName());
  }

  /** The ledger, as anybody could have written it. */
  static final class Sound implements Service<Ledger, Long, LedgerService.Input, Ledger.Entry> {
    private final LedgerService service = new LedgerService(Ledger::new);

    @Override
    public Ledger machine() {
      return service.machine();
    }

    @Override
    public Call<Ledger, Long, LedgerService.Input, Ledger.Entry> call(
        Chance chance, long client, long sequence) {
      return service.call(chance, client, sequence);
    }

    @Override
    public Model<?, LedgerService.Input, Ledger.Entry> model() {
      return service.model();
    }
  }

  /** A state machine alone, whose state is no two times the same. */
  static final class Unsound implements StateMachine<Long> {
    private static long calls;

    @Override
    public void apply(Batch<Long> batch) {
      for (int i = 0; i < batch.size(); i++) {
        batch.result(i, ++calls);
      }
    }

    @Override
    public Snapshot snapshot() {
      long state = calls;
      return out -> out.write(Long.toString(state).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void restore(InputStream in) {}
  }

  @Test
  void wrongUsageSaysWhatIsWrong() {
    assertThat(simulate()).isEqualTo(2);
    assertThat(simulate("--seed", "1", "--seeds", "2")).isEqualTo(2);
    assertThat(simulate("--seeds", "0")).isEqualTo(2);
    assertThat(err.toString()).contains("--seeds is at least 1").contains("simulate --help");
    assertThat(simulate("--seeds", "1", "--jobs", "0")).isEqualTo(2);
    assertThat(err.toString()).contains("--jobs is from 1 to");
    assertThat(simulate("--seed", "1", "--profile", "nothing")).isEqualTo(2);
    assertThat(err.toString()).contains("there is no profile nothing").contains("swarm");
    assertThat(simulate("--seed", "1", "--state-machine", "no.Such")).isEqualTo(2);
    assertThat(err.toString()).contains("there is no class no.Such");
    assertThat(simulate("--seed", "1", "--state-machine", "java.lang.String")).isEqualTo(2);
    assertThat(err.toString()).contains("java.lang.String is neither a ");
    String sound = Sound.class.getName();
    assertThat(simulate("--seed", "1", "--profile", "operator", "--state-machine", sound))
        .isEqualTo(2);
    assertThat(err.toString()).contains("a state machine of their own");
  }

  @Test
  void allProfilesAreListed() {
    assertThat(simulate("--profiles")).isZero();
    assertThat(out.toString())
        .hasLineCount(Profile.all().size())
        .containsPattern("(?m)^ring-partition +5 members: ");
  }
}
