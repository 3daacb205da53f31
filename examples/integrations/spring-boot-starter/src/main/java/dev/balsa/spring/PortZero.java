// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.server.settings.ListenAddress;
import dev.balsa.server.settings.SettingException;
import dev.balsa.server.settings.Syntax;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Replaces port 0 by a free port in a sole member's loopback addresses, for tests. The listeners
 * cannot choose, because the addresses go into the group's configuration before they open. Anything
 * else is left as it is, for the checks of the properties to report.
 */
@NullMarked
final class PortZero implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  private static final String MEMBERS = "balsa.members";
  private static final String REMOTE = "balsa.remote.bind";
  private static final String HTTP = "balsa.remote.http-bind";

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    // Not now: other initializers still add properties, such as a test's dynamic ones.
    context.addBeanFactoryPostProcessor(beans -> replace(context.getEnvironment()));
  }

  private static void replace(ConfigurableEnvironment environment) {
    Map<String, Object> replaced = new HashMap<>();
    for (String name : List.of(MEMBERS, REMOTE, HTTP)) {
      List<String> values = addresses(environment, name);
      if (values.size() == 1) {
        ListenAddress.withFreePort(values.get(0)).ifPresent(value -> replaced.put(name, value));
      }
    }
    if (!replaced.isEmpty()) {
      environment.getPropertySources().addFirst(new MapPropertySource("balsa.ports", replaced));
    }
  }

  private static List<String> addresses(ConfigurableEnvironment environment, String name) {
    try {
      BindHandler syntax = new PropertySyntax().apply(BindHandler.DEFAULT);
      return Syntax.addresses(
          Binder.get(environment)
              .bind(name, Bindable.listOf(String.class), syntax)
              .orElseGet(List::of));
    } catch (BindException | SettingException malformed) {
      return List.of();
    }
  }
}
