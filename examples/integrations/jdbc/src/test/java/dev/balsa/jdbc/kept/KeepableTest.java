// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.release.Builds;
import dev.balsa.raft.service.release.Builds.Build;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What a team's unit tests show, in which the classes are in a folder. */
class KeepableTest extends Shops {
  private static final String FEES = "public class Fees {}";

  private Class<?> inFolder(Build build) throws IOException {
    return builds.type(builds.classPath(builds.folder(build)), "Shop");
  }

  private long runCommand(Build build, Object... arguments) throws IOException {
    Class<?> shop = inFolder(build);
    try (var test = TestMachine.start(Codec.STRING, () -> machine(shop, arguments))) {
      return test.apply("a");
    }
  }

  private TypedControl control(Build build) {
    return TypedControl.find(machine(build)).orElseThrow();
  }

  @Test
  void aUnitTestRunsTheNewCode() throws IOException {
    assertThat(runCommand(first)).isEqualTo(1);
    assertThat(runCommand(third)).isEqualTo(3);
  }

  @Test
  void theVersionIsTheNextOneOrThatOfTheNewestSqlFile() {
    assertThat(control(first).supportedVersion()).isEqualTo(1);
    assertThat(control(third).supportedVersion()).isEqualTo(3);
    assertThat(control(withColumn(third, 7)).supportedVersion()).isEqualTo(7);
    assertThat(control(third).earlierReleases()).hasSize(1);
    assertThat(control(third).oldestRunnableVersion()).isEqualTo(2);
  }

  @Test
  void aNumberThatClashesIsRefused() {
    Build javaOnly = shop(2).plus(builds.kept(1, first));
    assertThatThrownBy(() -> runCommand(withColumn(shop(3), 2).plus(builds.kept(2, javaOnly))))
        .hasMessageContaining("make the change in one to version 3");
    assertThatThrownBy(() -> runCommand(third.plus(builds.kept(3, second))))
        .hasMessageContainingAll(
            "it was kept as version 3, but is version 2", "If it shows 3, first raise");
  }

  @Test
  void aHookForTheStateIsRefusedInTheFirstRelease() {
    String hook = "protected void importState(java.io.DataInputStream in) {} String loader() {";
    assertThatThrownBy(() -> runCommand(edited("String loader() {", hook)))
        .hasMessageContainingAll("runPreviousRelease needs", "overrides importState");
  }

  @Test
  void anObjectOfTheTeamsOwnClassIsRefusedInTheFirstRelease() throws IOException {
    String source = SOURCE.formatted(1);
    Build passes =
        withSchema(builds.compile(source.replace("Release()", "Release(new Fees())"), FEES));
    assertThatThrownBy(() -> runCommand(passes))
        .hasMessageContainingAll("runPreviousRelease got a com.example.Fees", "shaded");

    Class<?> takes =
        inFolder(withSchema(builds.compile(source.replace("Shop()", "Shop(Fees fees)"), FEES)));
    Object fees = Builds.create(builds.type(takes.getClassLoader(), "Fees"));
    assertThatThrownBy(() -> machine(takes, fees))
        .hasMessageContaining("the constructor of com.example.Shop takes a com.example.Fees");
  }

  @Test
  void theOldConstructorGetsTheArgumentsThatItNeeds() throws IOException {
    String constructor = "Shop(String a, int n, String b)";
    String check = "if (!(a + n + b).equals(\"a1b\")) throw new IllegalStateException(a + n + b);";
    String source = SOURCE.formatted(1).replace("Shop()", constructor);
    Build old = withSchema(builds.compile(source.replace("runPreviousRelease();", check)));
    Build kept = builds.kept(1, old);
    String call = "runPreviousRelease()";
    String all = "runPreviousRelease(java.time.Duration.ZERO, 1, \"a\", \"b\")";

    assertThat(control(edited(call, all).plus(kept)).hasKeptRelease()).isTrue();
    assertThatThrownBy(() -> runCommand(edited(call, "runPreviousRelease(1, \"a\")").plus(kept)))
        .hasMessageContainingAll("fit no constructor", "(java.lang.String,int,java.lang.String)");
    assertThatThrownBy(() -> runCommand(edited(call, all.replace("1", "2")).plus(kept)))
        .hasMessageContainingAll("cannot create the previous release's com.example.Shop", "a2b");
    assertThatThrownBy(() -> runCommand(edited(call, "runPreviousRelease(1, null)")))
        .hasMessageContaining("takes no null");
    assertThat(runCommand(edited("Shop()", "Shop(java.time.Duration any)"), Duration.ZERO)).isOne();
  }

  @Test
  void theMachineMustKeepItsName() {
    Build renamed = edited("Shop", "Store").plus(builds.kept(1, first));
    assertThatThrownBy(
            () -> TestMachine.start(Codec.STRING, () -> machine(builds.type(renamed, "Store"))))
        .hasMessageContaining("previous.release has no class com.example.Store");
  }

  @Test
  void aSourceCopyCannotBeCombinedWithIt() {
    String call = "runPreviousRelease();";
    for (String both : new String[] {call + "runsFrom(2);", "runsFrom(2);" + call}) {
      assertThatThrownBy(() -> machine(edited(call, both)))
          .hasMessageContaining("keep only runPreviousRelease");
    }
  }
}
