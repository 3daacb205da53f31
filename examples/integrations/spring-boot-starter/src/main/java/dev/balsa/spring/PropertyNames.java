// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.server.settings.SettingException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Finds unknown names among system properties and environment variables, which Boot's strict
 * binding skips.
 */
@NullMarked
final class PropertyNames {
  private static final Logger LOG = LoggerFactory.getLogger(PropertyNames.class);
  static final List<String> ALL = below("balsa", BalsaProperties.class).toList();

  private PropertyNames() {}

  static void check(ConfigurableEnvironment environment) {
    for (String name : unknown("balsa.", environment.getSystemProperties().keySet())) {
      // Maven passes these on to tests: a dependency's version, and the commit of Balsa's build.
      SettingException.require(
          name.matches("balsa\\.(version|commit)"), name, "is unknown; the properties are " + ALL);
    }
    // Not an error: Kubernetes sets variables such as BALSA_PORT for a service named balsa.
    List<String> variables = unknown("BALSA_", environment.getSystemEnvironment().keySet());
    if (!variables.isEmpty()) {
      LOG.warn("ignoring environment variables that name no balsa.* property: {}", variables);
    }
  }

  static List<String> unknown(String prefix, Set<String> names) {
    List<String> known = ALL.stream().map(PropertyNames::letters).toList();
    return names.stream()
        .filter(name -> name.startsWith(prefix) && !known.contains(letters(name)))
        .sorted()
        .toList();
  }

  static String dashed(String camelCase) {
    return camelCase.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
  }

  /** Without case, separators and list indexes. */
  private static String letters(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
  }

  private static Stream<String> below(String name, Class<?> type) {
    return type.isRecord()
        ? Stream.of(type.getRecordComponents())
            .flatMap(part -> below(name + "." + dashed(part.getName()), part.getType()))
        : Stream.of(name);
  }
}
