// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.ci;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/test-classes}, which needs Perl, on a small tree. */
@Tag("slow")
class TestClassesScriptTest {
  private static final String BODY = " {\n  @Test\n  void passes() {}\n}\n";

  @TempDir Path root;

  @BeforeEach
  void addAClassThatRan() throws IOException {
    Files.setLastModifiedTime(Files.createFile(root.resolve("stamp")), FileTime.fromMillis(60_000));
    source("one", "RanTest", "class RanTest" + BODY);
    report("one", "RanTest", "");
  }

  @Test
  void fixturesContractsAndExemptClassesNeedNoRun() throws Exception {
    source("one", "Fixture", "class Fixture {}\n");
    source("one", "Contract", "public abstract class Contract" + BODY);
    source("one", "CostlyTest", "@Tag(\"extended\")\nclass CostlyTest" + BODY);
    source("one", "WindowsTest", "class WindowsTest" + BODY);
    report("one", "WindowsTest", "<skipped message=\"Disabled on operating system: Linux\"/>");

    assertThat(missing(0)).isEmpty();
  }

  @Test
  void findsAClassWhateverItsNameAndWhereverItsTestsComeFrom() throws Exception {
    source("one", "UpgradeIT", "class UpgradeIT" + BODY);
    source("one", "Checks", "class Checks {\n  @Property\n  void holds() {}\n}\n");
    source("one", "Contract", "abstract class Contract<T>" + BODY);
    source("two", "Inherits", "class Inherits\n    extends Contract<String> {}\n");
    source("one", "Outer", "class Outer {\n" + ("static class Inner" + BODY).indent(2) + "}\n");

    assertThat(missing(1))
        .containsExactly("one p.Checks", "one p.Outer$Inner", "one p.UpgradeIT", "two p.Inherits");
  }

  @Test
  void aPrivateOrLocalSubclassIsAFixtureUnlessItDeclaresTests() throws Exception {
    source("one", "Contract", "abstract class Contract" + BODY);
    source(
        "one",
        "Outer",
        """
        class Outer {
          void method() {
            class Local extends Contract {}
          }

          private static class Fixture extends Contract {}

          private static class Forgotten {
            @Test
            void passes() {}
          }
        }
        """);

    assertThat(missing(1)).containsExactly("one p.Outer$Forgotten");
  }

  @Test
  void onlyANewReportOfARunInTheSameModuleCounts() throws Exception {
    source("two", "RanTest", "class RanTest" + BODY);
    source("one", "SkippedTest", "class SkippedTest" + BODY);
    report("one", "SkippedTest", "<skipped message=\"later\"/>");
    source("one", "EarlierTest", "class EarlierTest" + BODY);
    Files.setLastModifiedTime(report("one", "EarlierTest", ""), FileTime.fromMillis(1_000));

    assertThat(missing(1))
        .containsExactly("one p.EarlierTest", "one p.SkippedTest", "two p.RanTest");
  }

  @Test
  void oneExtendedMethodDoesNotExemptItsClass() throws Exception {
    String method = "  @Test\n  @Tag(\"extended\")\n  void costly() {}\n";
    source("one", "MixedTest", "class MixedTest {\n" + method + "}\n");

    assertThat(missing(1)).containsExactly("one p.MixedTest");
  }

  private void source(String module, String name, String text) throws IOException {
    write(module + "/src/test/java/p/" + name + ".java", "package p;\n\n" + text);
  }

  private Path report(String module, String name, String outcome) throws IOException {
    return write(
        module + "/target/surefire-reports/TEST-p." + name + ".xml",
        """
        <testsuite name="p.%1$s">
          <testcase name="passes" classname="p.%1$s">%2$s</testcase>
        </testsuite>
        """
            .formatted(name, outcome));
  }

  private Path write(String path, String text) throws IOException {
    Path file = root.resolve(path);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private List<String> missing(int expectedStatus) throws Exception {
    String script = ScenarioTags.root().resolve(".ci/test-classes").toString();
    Process process =
        new ProcessBuilder("perl", script, root.toString(), root.resolve("stamp").toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(expectedStatus);
    String prefix = "did not run: ";
    return output
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }
}
