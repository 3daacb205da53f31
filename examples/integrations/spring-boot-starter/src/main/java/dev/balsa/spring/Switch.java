// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.server.settings.SettingException;
import dev.balsa.server.settings.Syntax;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless a property is off. {@code ConditionalOnProperty} would read "no" and "off" as on.
 */
@NullMarked
abstract class Switch implements Condition {
  private final String property;

  Switch(String property) {
    this.property = property;
  }

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    String text = context.getEnvironment().getProperty(property, "");
    return text.isBlank() || SettingException.naming(property, () -> Syntax.isOn(text));
  }

  static final class Enabled extends Switch {
    Enabled() {
      super("balsa.enabled");
    }
  }

  static final class Probes extends Switch {
    Probes() {
      super("balsa.probes");
    }
  }
}
