// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;

/** Keeps GUIDE.md true to the code. */
class GuideTest {
  private static final Path MODULE = ScenarioTags.root().resolve("raft-core/algorithm");

  /** A link whose text is a class, Class.method or a test, and whose label is the class. */
  private static final Pattern CODE_LINK = Pattern.compile("\\[([^]]*)]\\[([^]]*)]");

  private static final Pattern DEFINITION = Pattern.compile("(?m)^\\[(\\w+)]: (\\S+)$");
  private static final Pattern PAGE_LINK = Pattern.compile("]\\(([^)#]+)");
  private static final Pattern NAME = Pattern.compile("`(\\w+)`");

  private final String guide;

  GuideTest() throws IOException {
    guide = Files.readString(MODULE.resolve("GUIDE.md"));
  }

  @Test
  void everyLinkedFileMethodAndTestExists() throws ClassNotFoundException {
    assertThat(matches(CODE_LINK, guide)).hasSizeGreaterThan(50);
    assertThat(brokenLinks(guide)).isEmpty();
  }

  @Test
  void eachKindOfBrokenLinkIsFound() throws ClassNotFoundException {
    String page =
        """
        [`RawNode`][RawNode] [`RawNode.tick`][RawNode] [`eachKindOfBrokenLinkIsFound`][GuideTest]
        [`RawNode.tock`][RawNode] [`Leader.tick`][RawNode] [`brokenLinks`][GuideTest]
        [`Gone`][Gone] [`Undefined`][Undefined] [a page](README.md) [no page](GONE.md)
        [RawNode]: src/main/java/dev/balsa/raft/RawNode.java
        [GuideTest]: src/test/java/dev/balsa/raft/GuideTest.java
        [Gone]: src/main/java/dev/balsa/raft/Gone.java
        """;
    assertThat(brokenLinks(page))
        .containsExactly(
            "RawNode.tock", "Leader.tick", "brokenLinks", "Gone", "Undefined", "GONE.md");
  }

  @Test
  void theTablesListEachPublicMethodOfRawNodeOnce() {
    List<String> declared =
        Arrays.stream(RawNode.class.getDeclaredMethods())
            .filter(method -> Modifier.isPublic(method.getModifiers()))
            .map(Method::getName)
            .distinct()
            .toList();
    String section = guide.substring(guide.indexOf("## The methods of RawNode"));

    assertThat(namesInTables(section))
        .as("the methods in GUIDE.md")
        .containsExactlyInAnyOrderElementsOf(declared);
    int needed = namesInTables(section.substring(0, section.indexOf("Skip the others"))).size();
    assertThat(section).contains("needs these " + needed + " methods");
  }

  private static List<String> namesInTables(String text) {
    return text.lines()
        .filter(line -> line.startsWith("|"))
        .flatMap(row -> NAME.matcher(row).results())
        .map(name -> name.group(1))
        .toList();
  }

  private static List<String> brokenLinks(String page) throws ClassNotFoundException {
    Map<String, String> files =
        matches(DEFINITION, page).stream()
            .collect(Collectors.toMap(found -> found.group(1), found -> found.group(2)));
    List<String> broken = new ArrayList<>();
    for (MatchResult link : matches(CODE_LINK, page)) {
      String name = link.group(1).replace("`", "");
      String file = files.get(link.group(2));
      if (file == null || !Files.exists(MODULE.resolve(file)) || !namesIn(file).contains(name)) {
        broken.add(name);
      }
    }
    for (MatchResult link : matches(PAGE_LINK, page)) {
      if (!Files.exists(MODULE.resolve(link.group(1)))) {
        broken.add(link.group(1));
      }
    }
    return broken;
  }

  /** The texts that a link to this source file may have. */
  private static List<String> namesIn(String file) throws ClassNotFoundException {
    String className = file.replaceAll("^src/\\w+/java/|\\.java$", "").replace('/', '.');
    Class<?> type = Class.forName(className, false, GuideTest.class.getClassLoader());
    List<String> names = new ArrayList<>(List.of(type.getSimpleName()));
    for (Method method : type.getDeclaredMethods()) {
      if (file.startsWith("src/main/")) {
        names.add(type.getSimpleName() + "." + method.getName());
      } else if (AnnotationSupport.isAnnotated(method, Testable.class)) {
        names.add(method.getName());
      }
    }
    return names;
  }

  private static List<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }
}
