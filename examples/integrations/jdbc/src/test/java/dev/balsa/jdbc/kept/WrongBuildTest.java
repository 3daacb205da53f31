// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The slips of a team that keeps its releases. Rules above 10 are those of hotfixes and twins. At
 * level 8 a file has the release, and at level 9 the log.
 */
class WrongBuildTest extends Shops {
  private Cluster cluster;

  @BeforeEach
  void create() {
    cluster = new Cluster(directory);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void deploy(Build build) throws IOException {
    cluster.deploy(() -> machine(build));
  }

  private void begin() throws IOException {
    deploy(first);
    cluster.write(1, "a");
  }

  private void accept(Build build) {
    String hash = hash(build);
    cluster.options = options -> options.preset().acceptRelease(hash);
  }

  private void deployHotfix(Build hotfix) throws IOException {
    accept(hotfix);
    deploy(hotfix);
    cluster.options = NodeOptions.Builder::preset;
  }

  /** Member 3 refuses the build, the others go on, and it catches up with the right one. */
  private void assertRefused(Build wrong, Build right, String... message) throws IOException {
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> cluster.start(3, machine(wrong))).hasMessageContainingAll(message);
    }
    cluster.tick(40);
    cluster.write(1, "without 3, " + hash(wrong));
    cluster.start(3, machine(right));
    assertThat(cluster.rows(3)).isEqualTo(cluster.rows(1));
  }

  @Test
  void aForgottenKeepIsRefusedWithTheCommandThatMendsIt() throws IOException {
    begin();
    assertRefused(
        withColumn(shop(2), 2),
        first,
        "the group runs the release " + hash(first) + " at application version 1",
        "balsa-admin keep-release 1 DEPLOYED_JAR",
        "--node.accept-release=" + hash(withColumn(shop(2), 2)));
  }

  @Test
  void aForgottenSecondKeepIsRefused() throws IOException {
    begin();
    deploy(second);
    cluster.raise(2);
    Build forgotten = withColumn(withColumn(shop(3), 2), 3).plus(builds.kept(1, first));
    assertRefused(forgotten, second, "keep-release 2");
  }

  @Test
  void aKeepFromBeforeAHotfixIsRefused() throws IOException {
    begin();
    deployHotfix(shop(11));
    assertRefused(second, shop(11), "has the release " + hash(first), "keep-release 1");
    cluster.start(3, machine(shop(2).plus(builds.kept(1, shop(11)))));
    assertThat(cluster.write(3, "b")).isEqualTo(11);
  }

  @Test
  void aMigrationWithTheNumberOfAHotfixIsRefusedWithBothRemedies() throws IOException {
    cluster.maxFeatureLevel = 8;
    begin();
    Build hotfix = shop(11).plus(builds.kept(1, first));
    deploy(hotfix);
    cluster.raise(2);
    assertRefused(second, hotfix, "keep-release 2", "give the migration a version above 2");
  }

  @Test
  void aBuildThatLacksTheGroupsVersionIsRefused() throws IOException {
    begin();
    deploy(second);
    assertRefused(third, second, "has no code for that version", "keep-release 1");
  }

  @Test
  void aBuildFromBeforeTheRaiseOrATwinIsRefused() throws IOException {
    begin();
    deploy(second);
    cluster.raise(2);
    assertRefused(first, second, "has no code for that version", "keep-release 2");
    assertRefused(shop(2).plus(builds.kept(1, first)), second, "keep-release 2");
    assertRefused(second.plus(shop(12)), second, "keep-release 2");
  }

  @Test
  void aNewMemberWithTheWrongBuildAppliesNothing() throws IOException {
    begin();
    assertThat(cluster.leader().status().snapshotIndex()).isZero();
    cluster.join(machine(shop(11)));
    assertThatThrownBy(() -> cluster.node(4).terminated().getNow(null))
        .hasStackTraceContaining("the group runs the release " + hash(first));
    assertThat(TypedControl.find(cluster.node(4)).orElseThrow().nowMillis()).isZero();
    assertThatThrownBy(() -> cluster.start(4, machine(shop(11))))
        .hasStackTraceContaining("keep-release 1");

    cluster.start(4, machine(first));
    assertThat(cluster.rows(4)).containsExactly("a:1");
  }

  @Test
  void aLateFounderCatchesUpWithAGroupThatAMajorityHasFounded() throws IOException {
    // Strict mode and replicated time wait for all founders.
    cluster.options = options -> options.strict(false);
    cluster.isFoundedByMajority = true;
    String source = SOURCE.formatted(1).replace("Timed, ", "").replace("now()", "Instant.EPOCH");
    Build untimed = withSchema(builds.compile(source));
    cluster.start(1, machine(untimed));
    cluster.start(2, machine(untimed));
    cluster.tick(100);
    cluster.write(1, "a");
    assertThat(cluster.leader().status().membership().featureLevel()).isEqualTo(8);
    cluster.start(3, machine(untimed));
    assertThat(cluster.rows(3)).containsExactly("a:1");
  }

  @Test
  void aLaggingMemberInstallsNoCheckpointOfAHotfixThatItLacks() throws IOException {
    begin();
    cluster.stop(3);
    String hotfix = hash(shop(11));
    cluster.options = options -> options.preset().trailingEntries(0).acceptRelease(hotfix);
    cluster.start(1, machine(shop(11)));
    cluster.start(2, machine(shop(11)));
    cluster.write(1, "b");
    cluster.tick(40);
    cluster.await(cluster.node(1).takeSnapshot());
    cluster.await(cluster.node(2).takeSnapshot());

    cluster.options = NodeOptions.Builder::preset;
    cluster.start(3, machine(first));
    cluster.until(cluster.node(3).terminated()::isDone);
    assertThatThrownBy(cluster.node(3).terminated()::join)
        .hasStackTraceContaining("the group runs the release " + hotfix);
    assertThat(cluster.databases(3).resolve("group-1/previous")).doesNotExist();
    accept(shop(11));
    cluster.start(3, machine(shop(11)));
    assertThat(cluster.rows(3)).containsExactly("a:1", "b:11");
  }

  @Test
  void statusNamesFoundersWithDifferentBuilds() throws IOException {
    cluster.maxFeatureLevel = 8;
    cluster.start(1, machine(first));
    cluster.start(2, machine(first));
    cluster.start(3, machine(shop(11)));
    cluster.tick(40);
    assertOddBuild(3, first);
    cluster.write(1, "a");
    cluster.tick(80);

    assertThatThrownBy(() -> cluster.start(3, machine(first)))
        .hasMessageContainingAll("this member has run", "if the others already run this build");
    accept(first);
    cluster.start(3, machine(first));
    assertThatThrownBy(() -> cluster.rows(3)).hasMessageContaining("state differs");
    cluster.await(cluster.node(3).replaceState());
    cluster.tick(80);
    assertThat(cluster.problems()).isEmpty();
    assertThat(cluster.write(3, "b")).isEqualTo(1);
  }

  private void assertOddBuild(long host, Build usual) {
    assertThat(cluster.problems()).hasSize(1);
    Problem problem = cluster.problems().get(0);
    assertThat(problem.kind()).isEqualTo(ProblemKind.REPLICAS_DIFFER);
    assertThat(problem.hosts()).containsExactly(host);
    assertThat(problem.detail()).contains("--node.accept-release=" + hash(usual));
    assertThat(problem.steps())
        .map(Step::action)
        .containsExactly(Action.DEPLOY_BUILD, Action.CHECK);
  }

  @Test
  void statusNamesAMemberThatHasMissedAHotfix() throws IOException {
    cluster.maxFeatureLevel = 8;
    begin();
    accept(shop(11));
    cluster.start(2, machine(shop(11)));
    cluster.start(3, machine(shop(11)));
    assertOddBuild(1, shop(11));
  }

  @Test
  void aDeployARollbackAndAMemberWithoutTheCheckAreHealthy() throws IOException {
    begin();
    for (Build build : List.of(second, first, second)) {
      for (long id = 1; id <= 3; id++) {
        cluster.start(id, machine(build));
        cluster.write(id, "b");
        assertThat(cluster.problems()).isEmpty();
      }
    }
    cluster.start(1, machine(edited("runPreviousRelease();", "")));
    cluster.write(1, "c");
    assertThat(cluster.problems()).isEmpty();
  }

  @Test
  void statusDoesNotAdviseToPromoteALearnerWithAnotherBuild() throws IOException {
    begin();
    accept(shop(11));
    cluster.join(machine(shop(11)));
    cluster.await(cluster.leader().changeMembership(MembershipChange.none().remove(3)));
    cluster.tick(40);
    cluster.stop(3);
    assertThat(cluster.problems())
        .flatMap(Problem::steps)
        .map(Step::action)
        .contains(Action.DEPLOY_BUILD)
        .doesNotContain(Action.PROMOTE);
    accept(first);
    cluster.start(4, machine(first));
    assertThat(cluster.problems())
        .flatMap(Problem::steps)
        .map(Step::action)
        .containsExactly(Action.PROMOTE);
  }

  @Test
  void anAcceptedBuildIsNotBlamedForAnotherFailure() throws IOException {
    begin();
    Build hotfix = shop(11).plus(builds.kept(1, first));
    deploy(hotfix);
    cluster.raise(2);
    accept(second);
    assertThatThrownBy(() -> cluster.start(3, machine(second)))
        .hasMessageContaining("give the migration a version above 2")
        .hasMessageNotContaining("keep-release");
  }

  @Test
  void aHaltedGroupTakesTheHotfixThatTheSettingNames() throws IOException {
    begin();
    var _ = cluster.group(1).propose("fails in 1");
    cluster.until(() -> cluster.node(3).haltedEntry().isPresent());
    cluster.close();
    accept(shop(12));
    assertThatThrownBy(() -> cluster.start(1, machine(shop(11))))
        .hasMessageContaining("--node.accept-release=" + hash(shop(11)));

    deployHotfix(shop(11));
    deploy(shop(11)); // without the setting
    assertThat(cluster.rows(3)).endsWith("fails in 1:11");
  }

  @Test
  void aLostJarIsReplacedByARebuildOneMemberAtATime() throws IOException {
    begin();
    Build rebuilt = first.with("stamp.txt", "later");
    Build next = shop(2).plus(builds.kept(1, rebuilt));
    assertThatThrownBy(() -> cluster.start(3, machine(next)))
        .hasMessageContaining("--node.accept-release=" + hash(rebuilt));
    accept(rebuilt);
    cluster.start(3, machine(next));
    assertOddBuild(3, first);
    assertThat(cluster.write(3, "b")).isEqualTo(1);

    deploy(next);
    cluster.raise(2);
    assertThat(cluster.write(1, "c")).isEqualTo(2);
  }

  @Test
  void theSettingTakesOnlyAHash() {
    assertThatThrownBy(() -> NodeOptions.builder().acceptRelease("any").build())
        .hasMessageContaining("16 hexadecimal digits");
  }

  @Test
  void aRaiseNeedsTheSameBuildOnAllMembers() throws IOException {
    begin();
    Build next = shop(2).plus(builds.kept(1, first));
    deploy(next);
    cluster.start(3, machine(next.plus(shop(12))));
    assertThatThrownBy(() -> cluster.raise(2)).hasMessageContaining("has another build");
    deploy(next.plus(shop(12)));
    cluster.raise(2);
    assertThat(cluster.write(1, "b")).isEqualTo(12);
  }

  @Test
  void aRaiseCannotStopBetweenTheSqlFilesOfARelease() throws IOException {
    begin();
    deploy(withColumn(second, 3));
    assertThatThrownBy(() -> cluster.raise(2)).hasMessageContaining("raise to version 3");
    cluster.raise(3);
    assertThat(cluster.write(1, "b")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "version 1,version 2",
    "generation 0,generation 1",
    "cluster 4d,cluster 4e",
    "method 1,method 2",
    "hash,corrupt"
  })
  void aFileThatIsNotTheDatabasesIsRewritten(String field, String other) throws IOException {
    cluster.maxFeatureLevel = 8;
    begin();
    cluster.stop(3);
    Path file = cluster.releaseRecord(3);
    String line = Files.readString(file);
    assertThat(line).contains(field);
    Files.writeString(file, line.replace(field, other));
    cluster.start(3, machine(shop(11)));
    assertThat(file)
        .hasContent(
            line.replace(id(first).toString(), id(shop(11)).toString())
                .replace(id(first).jarHash(), id(shop(11)).jarHash()));
  }

  @Test
  void aFileOfPreview14IsEnforced() throws IOException {
    cluster.maxFeatureLevel = 8;
    begin();
    cluster.stop(3);
    Path file = cluster.releaseRecord(3);
    String line = Files.readAllLines(file).getFirst();
    assertThat(line)
        .isEqualTo(
            "cluster 4d group 1 generation 0 version 1 method 1 hash " + id(first).jarHash());
    Files.writeString(file, line + "\n");
    assertRefused(shop(11), first, "has run the release " + id(first).jarHash());
    assertThat(file).content().contains(id(first).toString());
  }

  @Test
  void anUpdateOfALibraryNeedsItsLineAndThenOnlyARestart() throws IOException {
    Build user = edited("String loader() {", "String fees = \"fees.txt\"; String loader() {");
    Class<?> deployed = withLibrary(user, "1");
    cluster.deploy(() -> machine(deployed));
    cluster.write(1, "a");
    assertThatThrownBy(() -> cluster.start(3, machine(withLibrary(user, "2"))))
        .isInstanceOf(WrongBuildException.class)
        .hasMessageContainingAll("which differs in fees", "keep-release 1", "'same fees'");

    Class<?> declared = withLibrary(user.with(ReleaseId.RULES, "same fees"), "2");
    for (Class<?> build : List.of(declared, deployed, declared)) {
      cluster.start(3, machine(build));
      assertThat(cluster.write(3, "b")).isEqualTo(1);
      assertThat(cluster.problems()).isEmpty();
    }
  }

  private Class<?> withLibrary(Build build, String version) throws IOException {
    Path library = builds.jar("fees-" + version + ".jar", Build.EMPTY.with("fees.txt", version));
    return builds.type(builds.classPath(builds.jar(build), library), "Shop");
  }

  @Test
  void aNewServiceInAClassFolderIsRefused() throws IOException {
    Class<?> unpacked = builds.type(builds.classPath(builds.folder(first)), "Shop");
    assertThatThrownBy(() -> cluster.start(1, machine(unpacked)))
        .isInstanceOf(WrongBuildException.class)
        .hasMessageContainingAll("class folder", "--dev");
    begin();
  }

  @Test
  void theKeptJarsLieBesideTheDatabase() throws IOException {
    begin();
    deploy(second);
    Object kept = TypedControl.find(cluster.node(1)).orElseThrow().earlierReleases().get(0);
    assertThat(kept.getClass().getResource("Shop.class").toString())
        .contains(cluster.databases(1).resolve("kept-release").toUri().getRawPath());
  }

  /** A build without the call deletes the file, as releases of Balsa without the check do. */
  @ParameterizedTest
  @CsvSource({"1", "2"})
  void aHotfixOrRaiseDuringARollbackIsNoSlip(int version) throws IOException {
    cluster.maxFeatureLevel = 8;
    Build plain = edited("runPreviousRelease();", "");
    deploy(plain);
    cluster.write(1, "a");
    deploy(shop(2).plus(builds.kept(1, plain)));
    assertThat(cluster.releaseRecord(1)).content().contains(id(plain).toString());

    Build hotfix = version == 1 ? plain.with("fix.txt", "fix") : withColumn(plain, 2);
    deploy(hotfix);
    cluster.raise(version);
    deploy(hotfix.plus(shop(2).only("com/")).plus(builds.kept(version, hotfix)));
    assertThat(cluster.write(1, "b")).isEqualTo(1);
    assertThat(cluster.releaseRecord(1)).content().contains(id(hotfix).toString());
  }

  @Test
  void developmentSkipsTheCheck() throws IOException {
    cluster.options = options -> options.preset().checkRelease(false);
    begin();
    deploy(shop(11));
    assertThat(cluster.write(1, "b")).isEqualTo(11);
  }

  @Test
  void aBuildThatCannotBeHashedStartsAndSaysSo() throws IOException {
    begin();
    Class<?> unpacked = builds.type(builds.classPath(builds.folder(first)), "Shop");
    try (var log = new CapturedLog()) {
      cluster.start(3, machine(unpacked));
      assertThat(cluster.write(3, "b")).isEqualTo(1);
      assertThat(log.lines("cannot be hashed")).hasSize(1);
      cluster.options = options -> options.preset().checkRelease(false);
      cluster.start(3, machine(unpacked));
      assertThat(log.lines("cannot be hashed")).hasSize(1);
    }
  }
}
