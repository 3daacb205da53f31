// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Another build of a machine on the heap must not change what clients have been told. */
class CleanStopTest extends Shops {
  private static final String ACCOUNT =
      """
      import dev.balsa.raft.service.*;
      import java.util.*;
      public class Shop extends TypedStateMachine<String, Long, Shop.State>
          implements Versioned, java.util.function.Supplier<List<String>> {
        public record State(long balance) {}
        long balance;
        public Shop() { super(Codec.STRING, Codec.LONG, Codec.of(State.class)); }
        public int supportedVersion() { return 1; }
        protected Long apply(String name, long index) {
          if (name.isEmpty()) throw RejectedException.of("no-name", "give a name");
          return balance += 100;
        }
        protected State state() { return new State(balance); }
        protected void restoreState(State state) { balance = state.balance(); }
        public List<String> get() { return List.of("balance " + balance); }
      }
      """;

  private Cluster cluster;

  @BeforeEach
  void begin() throws IOException {
    cluster = new Cluster(directory);
    cluster.deploy(() -> machine(builds.compile(ACCOUNT)));
    cluster.write(1, "a");
    assertThatThrownBy(() -> cluster.await(cluster.group(1).propose("")))
        .hasMessageContaining("give a name");
    cluster.write(1, "b");
    cluster.tick(10);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Build account(String text, String replacement) {
    return builds.compile(ACCOUNT.replace(text, replacement));
  }

  private Throwable refusalOf(Build build) throws IOException {
    cluster.start(3, machine(build));
    cluster.until(cluster.node(3).terminated()::isDone);
    return catchThrowable(cluster.node(3).terminated()::join);
  }

  @Test
  void aChangedRuleDoesNotServeAndTheOldBuildStillDoes() throws IOException {
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(refusalOf(account("+= 100", "+= 99")))
          .matches(WrongBuildException::isCauseOf)
          .hasStackTraceContaining("with other results than the last build");
    }
    cluster.start(3, machine(builds.compile(ACCOUNT)));
    assertThat(cluster.rows(3)).containsExactly("balance 200");
  }

  @Test
  void theSettingThatTheRefusalPrintsAcceptsItOnce() throws IOException {
    Build changed = account("+= 100", "+= 99");
    String hash = Cluster.settingIn(refusalOf(changed));
    cluster.close();
    cluster.options = options -> options.acceptRelease(hash);
    cluster.deploy(() -> machine(changed));
    cluster.options = NodeOptions.Builder::preset;
    cluster.deploy(() -> machine(changed));
    assertThat(cluster.rows(3)).containsExactly("balance 198");
  }

  @Test
  void aBuildWithTheSameResultsNeedsNoStep() throws IOException {
    cluster.deploy(() -> machine(account("give a name", "a name is needed")));
    cluster.await(cluster.node(3).takeSnapshot());
    assertThat(cluster.rows(3)).containsExactly("balance 200");
  }

  @Test
  void aSnapshotThatWouldDropAComponentFailsUntilTheRaise() throws IOException {
    Build counting =
        builds.compile(
            ACCOUNT
                .replace("(long balance)", "(long balance, @Since(2) long deposits)")
                .replace("new State(balance)", "new State(balance, balance / 100)")
                .replace("return 1;", "return 2;"));
    cluster.deploy(() -> machine(counting));
    cluster.stop(3);
    cluster.tick(40);
    cluster.write(1, "c");
    assertThatThrownBy(() -> cluster.await(cluster.leader().takeSnapshot()))
        .hasStackTraceContaining("would lose State.deposits");
    assertThat(cluster.problems())
        .flatMap(Problem::steps)
        .map(Step::action)
        .contains(Action.RAISE_VERSION, Action.CORRECT_STATE);

    cluster.start(3, machine(counting));
    cluster.tick(10);
    cluster.raise(2);
    cluster.tick(40);
    assertThat(cluster.problems()).isEmpty();
    assertThat(cluster.rows(3)).containsExactly("balance 300");
  }
}
