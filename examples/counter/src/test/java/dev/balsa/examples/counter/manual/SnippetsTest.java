// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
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
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks every Java block in the README and under {@code docs}.
 *
 * <p>A block that starts with {@code package} is a program: it must run and print the page's next
 * {@code text} block. Any other block must be consecutive lines of a source file that the build
 * compiles, or of such a program, apart from white space. To add a snippet, write it in a test and
 * paste it into the page.
 *
 * <p>The blocks of {@link #RECIPE} are JUnit classes, which {@code .ci/release check} runs.
 */
class SnippetsTest {
  private static final Path RECIPE = Page.ROOT.resolve("docs/5-reference/contract-tests.md");
  private static final Pattern LOOPBACK = Pattern.compile("127\\.0\\.0\\.1:\\d+");
  private static final Pattern MODULE = Pattern.compile("<module>(.*?)</module>");

  @TestFactory
  List<DynamicTest> javaBlocksAreTestedCode(@TempDir Path directory) throws IOException {
    List<String> sources = sources();
    for (Page page : pages()) {
      page.blocks().stream()
          .filter(SnippetsTest::isProgram)
          .forEach(program -> sources.add(normalize(program.lines())));
    }
    List<DynamicTest> tests = new ArrayList<>();
    for (Page page : pages()) {
      for (Block block : page.blocks()) {
        if (!block.language().equals("java")) {
          continue;
        }
        tests.add(
            isProgram(block)
                ? dynamicTest(block + " runs", () -> checkProgram(page, block, directory))
                : dynamicTest(block + " is an excerpt", () -> checkExcerpt(block, sources)));
      }
    }
    assertThat(tests).hasSizeGreaterThan(10).anyMatch(t -> t.getDisplayName().endsWith("runs"));
    return tests;
  }

  private static boolean isProgram(Block block) {
    return block.language().equals("java") && block.lines().get(0).startsWith("package ");
  }

  private static void checkExcerpt(Block block, List<String> sources) {
    List<String> candidates = sources;
    for (int end = 1; end <= block.lines().size(); end++) {
      String prefix = normalize(block.lines().subList(0, end));
      candidates = candidates.stream().filter(source -> source.contains(prefix)).toList();
      assertThat(candidates)
          .withFailMessage(
              "%s:%d: no source file continues the snippet with '%s'; copy it from a test",
              block.page(), block.line() + end, block.lines().get(end - 1).strip())
          .isNotEmpty();
    }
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
    pages.add(Page.read("examples/ledger/README.md"));
    pages.add(Page.read("maelstrom/README.md"));
    for (String folder : List.of("docs", "examples/kv/docs", "maelstrom/traceability")) {
      for (Path file : files(Page.ROOT.resolve(folder), ".md")) {
        if (!file.equals(RECIPE)) {
          pages.add(Page.read(Page.ROOT.relativize(file).toString()));
        }
      }
    }
    return pages;
  }

  private static List<String> sources() throws IOException {
    String pom = Files.readString(Page.ROOT.resolve("pom.xml"));
    List<String> sources = new ArrayList<>();
    for (MatchResult module : MODULE.matcher(pom).results().toList()) {
      for (String folder : List.of("src/main/java", "src/test/java")) {
        for (Path file : files(Page.ROOT.resolve(module.group(1)).resolve(folder), ".java")) {
          sources.add(normalize(Files.readAllLines(file)));
        }
      }
    }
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

  /** Without white space, so that a page may wrap lines differently from the formatter. */
  private static String normalize(List<String> lines) {
    return String.join("", lines).replace(" ", "");
  }
}
