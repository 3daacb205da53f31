// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.ci;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestTag;
import org.xml.sax.InputSource;

/** {@code .ci/mutation} takes hours, so no build notices if PIT cannot start. */
class MutationSetupTest {
  @Test
  void pitExcludesPlainTagsInsteadOfSurefiresExpression() throws Exception {
    String pom = ScenarioTags.root().resolve("raft-core/algorithm/pom.xml").toUri().toString();
    String path = "//*[*='pitest-maven']//*[local-name()='excludedGroups']";
    String tags = XPathFactory.newInstance().newXPath().evaluate(path, new InputSource(pom));

    assertThat(tags.strip().split("\\s+")).allMatch(TestTag::isValid, "a valid JUnit tag");
  }
}
