// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member whose state differs from the majority's answers nobody, and a healthy one goes on. */
@Tag("slow")
class OddMemberTest {
  /** Within the first minute, so that no early check runs. */
  private static final int FEW_SECONDS = 80;

  /** Each command deposits 100. */
  static final class Account extends TypedStateMachine<String, Long, Long>
      implements Supplier<List<String>> {
    long fee;
    long shown;
    boolean isQuiet;
    private long balance;

    Account(boolean isBinding) {
      super(Codec.STRING, Codec.LONG, Codec.LONG);
      if (isBinding) {
        requireEqualState();
      }
    }

    @Override
    protected Long apply(String name, long index) {
      balance += 100 - fee;
      return isQuiet ? 0 : balance + shown;
    }

    @Override
    protected Long state() {
      return balance;
    }

    @Override
    protected void restoreState(Long state) {
      balance = state;
    }

    @Override
    public List<String> get() {
      return List.of("balance " + balance);
    }
  }

  private Cluster cluster;

  @BeforeEach
  void create(@TempDir Path directory) {
    cluster = new Cluster(directory);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Account account(long id) {
    return (Account) cluster.machines.get(id);
  }

  private long follower() {
    return cluster.leader().self().id() == 3 ? 2 : 3;
  }

  private boolean isOdd(long id) {
    return cluster.node(id).condition().has(Limit.ODD);
  }

  private StateCheck check() {
    return cluster.await(cluster.leader().checkState());
  }

  private long checks() {
    return cluster.leader().metrics().stateChecks.value();
  }

  /** Returns the member that has charged a fee for the first deposit. */
  private long diverge(boolean isBinding) throws IOException {
    cluster.deploy(() -> new Account(isBinding));
    long odd = follower();
    account(odd).fee = 1;
    cluster.write(1, "a");
    cluster.tick(FEW_SECONDS);
    return odd;
  }

  @Test
  void anotherResultMakesAMemberRefuseWithinSecondsUntilItsStateIsReplaced() throws IOException {
    long odd = diverge(/* isBinding= */ false);
    assertThatThrownBy(() -> cluster.rows(odd)).hasMessageContaining("state differs");
    assertThatThrownBy(() -> cluster.await(cluster.node(odd).readLocally(() -> true)))
        .hasMessageContaining("state differs");
    assertThatThrownBy(() -> cluster.write(odd, "b")).hasMessageContaining("state differs");

    // Its vote and its log still count.
    cluster.stop(5 - odd);
    cluster.tick(40);
    assertThat(cluster.write(1, "c")).isEqualTo(200);

    cluster.start(5 - odd, new Account(false));
    cluster.tick(40);
    account(odd).fee = 0;
    cluster.await(cluster.node(odd).replaceState());
    cluster.until(() -> !isOdd(odd));
    assertThat(cluster.rows(odd)).containsExactly("balance 200");
  }

  @Test
  void aRestartKeepsAMemberOddUnlessItsReplayIsRight() throws IOException {
    long odd = diverge(/* isBinding= */ true);
    Account wrong = new Account(true);
    wrong.fee = 1;
    cluster.start(odd, wrong);
    assertThatThrownBy(() -> cluster.rows(odd)).hasMessageContaining("state differs");
    cluster.tick(FEW_SECONDS);
    assertThat(isOdd(odd)).isTrue();

    cluster.start(odd, new Account(true));
    cluster.tick(FEW_SECONDS);
    assertThat(cluster.rows(odd)).containsExactly("balance 100");
  }

  @Test
  void aSecondWrongMemberIsFoundWhileTheFirstIsStillOdd() throws IOException {
    long odd = diverge(/* isBinding= */ true);
    Account wrong = new Account(true);
    cluster.join(wrong);
    cluster.tick(FEW_SECONDS);
    assertThat(isOdd(4)).isFalse();
    wrong.fee = 2;
    cluster.write(1, "b");
    cluster.tick(2 * FEW_SECONDS);
    assertThat(cluster.leader().oddMembers()).containsExactlyInAnyOrder(odd, 4L);
    assertThat(isOdd(4)).isTrue();
  }

  @Test
  void aReplayWithOtherResultsIsFound() throws IOException {
    cluster.deploy(() -> new Account(false));
    cluster.write(1, "a");
    cluster.tick(FEW_SECONDS);
    long odd = follower();
    Account wrong = new Account(false);
    wrong.fee = 1;
    cluster.start(odd, wrong);
    cluster.tick(FEW_SECONDS);
    assertThat(isOdd(odd)).isTrue();
  }

  @Test
  void anOddLeaderRefusesAndTransfersItsLeadership() throws IOException {
    cluster.deploy(() -> new Account(false));
    long odd = cluster.leader().self().id();
    account(odd).fee = 1;
    cluster.write(odd % 3 + 1, "a");
    cluster.tick(2 * FEW_SECONDS);
    assertThat(isOdd(odd)).isTrue();
    assertThat(cluster.node(odd).status().leader()).isNotIn(odd, 0L);
    assertThat(cluster.rows(odd % 3 + 1)).containsExactly("balance 100");
  }

  @Test
  void otherResultsWithAnEqualStateCostFewChecksAndNoMember() throws IOException {
    cluster.deploy(() -> new Account(true));
    account(follower()).shown = 1;
    for (int i = 0; i < 50; i++) {
      cluster.write(1, "deposit " + i);
      cluster.tick(10);
    }
    assertThat(checks()).isBetween(1L, 3L);
    assertThat(check().oddMembers()).as("although the sessions differ").isEmpty();
    assertThat(cluster.rows(follower())).containsExactly("balance 5000");
  }

  @Test
  void equalResultsStartNoCheck() throws IOException {
    cluster.deploy(() -> new Account(true));
    cluster.write(1, "a");
    cluster.start(follower(), new Account(true));
    cluster.tick(3 * FEW_SECONDS);
    assertThat(checks()).isZero();
  }

  @Test
  void aStateThatIsNotBindingNamesNobodyWhileTheResultsAreEqual() throws IOException {
    cluster.deploy(() -> new Account(false));
    cluster.machines.keySet().forEach(id -> account(id).isQuiet = true);
    account(follower()).fee = 1;
    cluster.write(1, "a");
    cluster.tick(FEW_SECONDS);
    assertThat(check().oddMembers()).isEmpty();
  }

  @Test
  void withoutAMajorityAllGoOnServing() throws IOException {
    cluster.deploy(() -> new Account(true));
    cluster.machines.keySet().forEach(id -> account(id).fee = id);
    cluster.write(1, "a");
    cluster.tick(FEW_SECONDS);
    assertThat(cluster.problems()).isNotEmpty();
    assertThat(cluster.rows(3)).containsExactly("balance 97");
  }

  @Test
  void theLastMemberServesAlthoughItIsOdd() throws IOException {
    long odd = diverge(/* isBinding= */ true);
    cluster.await(
        cluster.leader().changeMembership(MembershipChange.none().remove(1).remove(5 - odd)));
    cluster.tick(FEW_SECONDS);
    assertThat(cluster.rows(odd)).containsExactly("balance 99");
  }

  @Test
  void anOptionTurnsTheRefusalOff() throws IOException {
    cluster.options = options -> options.refuseWhenOdd(false);
    long odd = diverge(/* isBinding= */ true);
    assertThat(cluster.leader().oddMembers()).containsExactly(odd);
    assertThat(cluster.rows(odd)).containsExactly("balance 99");
  }
}
