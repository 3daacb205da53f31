// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.balsa.examples.counter.manual.Page.Block;
import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks every Java block in the README and under {@code docs}.
 *
 * <p>A block that starts with {@code package} is a program: it must run and print the page's next
 * {@code text} block. Any other block must be consecutive lines of one of the page's own sources,
 * apart from white space. A page names them in a line such as {@code <!-- sources: Locks.java
 * ledger/Shard.java -->}. Each is a file that the build compiles, or another page with a program.
 * To add a snippet, write it in a test, paste it into the page, and name the test there.
 *
 * <p>A page that names a Kotlin file has its Kotlin blocks checked too. {@code .ci/kotlin} compiles
 * those files.
 *
 * <p>The blocks of {@link #PROJECTS} form Maven projects, which {@code .ci/release check} runs.
 */
@Tag("always")
class SnippetsTest {
  private static final List<Path> PROJECTS =
      List.of(
          Page.ROOT.resolve("docs/1-start/embed.md"),
          Page.ROOT.resolve("docs/5-reference/contract-tests.md"));
  private static final Pattern LOOPBACK = Pattern.compile("127\\.0\\.0\\.1:\\d+");
  private static final Pattern MODULE = Pattern.compile("<module>(.*?)</module>");

  @TestFactory
  @Tag("slow")
  List<DynamicTest> javaBlocksAreTestedCode(@TempDir Path directory) throws IOException {
    Sources sources = new Sources(sourceFiles(), pages());
    List<DynamicTest> tests = new ArrayList<>();
    for (Page page : pages()) {
      tests.add(dynamicTest(page.path() + " quotes its sources", () -> sources.check(page)));
      for (Block block : page.blocks()) {
        if (block.isProgram()) {
          tests.add(dynamicTest(block + " runs", () -> checkProgram(page, block, directory)));
        }
      }
    }
    assertThat(tests).hasSizeGreaterThan(10).anyMatch(t -> t.getDisplayName().endsWith("runs"));
    return tests;
  }

  @Test
  void aPageMustNameExactlyTheFilesThatItQuotes() throws IOException {
    Sources sources = new Sources(sourceFiles(), List.of());
    sources.check(quotingPage("manual/Page.java"));
    assertThatThrownBy(() -> sources.check(quotingPage("counter/Counter.java")))
        .hasMessageContainingAll("none of the page's sources", "Page.java");
    assertThatThrownBy(() -> sources.check(quotingPage("manual/Page.java counter/Counter.java")))
        .hasMessageContainingAll("does not quote", "Counter.java");
  }

  private static Page quotingPage(String names) {
    return new Page(
        "page.md",
        List.of("```java", "record Page(String path,", "```", "<!-- sources: " + names + " -->"));
  }

  private static void checkProgram(Page page, Block block, Path parent) throws Exception {
    Block expected =
        page.blocks().stream()
            .filter(next -> next.line() > block.line() && next.language().equals("text"))
            .findFirst()
            .orElseThrow(() -> new AssertionError(block + ": no text block shows the output"));
    Path project = Files.createTempDirectory(parent, "project");
    Files.createDirectory(project.resolve("target"));
    // From JDK 22 on, a source file must be in the directory of its package.
    String folder = block.lines().get(0).replaceAll("package |;", "").replace('.', '/');
    Path source = Files.createDirectories(project.resolve(folder)).resolve("Main.java");
    Files.writeString(source, onFreePorts(String.join("\n", block.lines())));
    Path out = project.resolve("stdout");
    Path err = project.resolve("stderr");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    Process process =
        new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, source.toString())
            .directory(project.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS))
          .as("%s ends by itself", block)
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as("%s: %s", block, Files.readString(err)).isZero();
    assertThat(Files.readAllLines(out)).as("output of %s", block).isEqualTo(expected.lines());
  }

  /** The page's fixed ports may be in use by another build. */
  private static String onFreePorts(String program) throws IOException {
    List<String> addresses =
        LOOPBACK.matcher(program).results().map(MatchResult::group).distinct().toList();
    List<String> free = new ArrayList<>();
    for (int i = 0; i < addresses.size(); i++) {
      free.add(FreePorts.address());
    }
    return LOOPBACK
        .matcher(program)
        .replaceAll(found -> free.get(addresses.indexOf(found.group())));
  }

  private static List<Page> pages() throws IOException {
    List<Page> pages = new ArrayList<>(List.of(Page.read("README.md")));
    pages.add(Page.read("examples/kotlin/README.md"));
    pages.add(Page.read("examples/ledger/README.md"));
    pages.add(Page.read("maelstrom/README.md"));
    pages.add(Page.read("raft-core/SHARED-STATE.md"));
    for (String folder :
        List.of("docs", "examples/kv/docs", "examples/locks/docs", "maelstrom/traceability")) {
      for (Path file : files(Page.ROOT.resolve(folder), ".md")) {
        if (!PROJECTS.contains(file)) {
          pages.add(Page.read(Page.ROOT.relativize(file).toString()));
        }
      }
    }
    return pages;
  }

  private static List<Path> sourceFiles() throws IOException {
    String pom = Files.readString(Page.ROOT.resolve("pom.xml"));
    List<Path> sources = new ArrayList<>();
    for (MatchResult module : MODULE.matcher(pom).results().toList()) {
      for (String folder : List.of("src/main/java", "src/test/java")) {
        sources.addAll(files(Page.ROOT.resolve(module.group(1)).resolve(folder), ".java"));
      }
    }
    sources.addAll(files(Page.ROOT.resolve("examples/kotlin/src"), ".kt"));
    return sources;
  }

  private static List<Path> files(Path directory, String suffix) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }
}
