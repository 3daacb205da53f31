// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.server.host.HostHealth;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;

/** The health indicator {@code balsa} on Spring Boot 3. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnProperty(name = "management.health.balsa.enabled", matchIfMissing = true)
class Boot3Health {
  @Bean
  @DependsOn("balsaHost") // which explains a missing service
  @ConditionalOnMissingBean(name = "balsaHealthIndicator")
  HealthIndicator balsaHealthIndicator(HostHealth health) {
    return () -> {
      HostHealth.Report report = health.report();
      return Health.status(report.state().name()).withDetails(report.details()).build();
    };
  }
}
