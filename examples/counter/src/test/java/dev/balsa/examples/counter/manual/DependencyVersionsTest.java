// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The versions that the manual gives are those with which Balsa is built and tested. */
class DependencyVersionsTest {
  private static final String DATABASES = "docs/3-build/databases.md";
  private static final String JDBC_POM = "examples/integrations/jdbc/pom.xml";

  @Test
  void theDriversHaveTheVersionsOfThePoms() throws IOException {
    assertThat(versionsOn(DATABASES, "org.xerial:sqlite-jdbc"))
        .containsOnly(firstElement("pom.xml", "sqlite.version"));
    assertThat(versionsOn(DATABASES, "com.h2database:h2"))
        .containsOnly(firstElement(JDBC_POM, "h2.version"));
    assertThat(versionsOn(DATABASES, "org.rocksdb:rocksdbjni"))
        .containsOnly(firstElement("pom.xml", "rocksdb.version"));
  }

  @Test
  void gradlesPlatformHasTheProjectsVersion() throws IOException {
    assertThat(versionsOn("docs/1-start/getting-started.md", "dev.balsa:balsa-bom"))
        .containsOnly(firstElement("pom.xml", "version"));
  }

  /** The version in each {@code group:artifact:version} of this artifact on the page. */
  private static List<String> versionsOn(String page, String artifact) throws IOException {
    return Pattern.compile(Pattern.quote(artifact) + ":([\\w.-]+)")
        .matcher(Files.readString(Page.ROOT.resolve(page)))
        .results()
        .map(coordinates -> coordinates.group(1))
        .toList();
  }

  private static String firstElement(String pom, String name) throws IOException {
    Matcher element =
        Pattern.compile(Pattern.quote("<" + name + ">") + "([^<]+)")
            .matcher(Files.readString(Page.ROOT.resolve(pom)));
    assertThat(element.find()).as("%s has <%s>", pom, name).isTrue();
    return element.group(1);
  }
}
