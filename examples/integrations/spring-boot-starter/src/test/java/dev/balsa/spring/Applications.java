// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.Protocol;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Starts Spring applications, and closes them after each test. */
@Timeout(300)
abstract class Applications {
  static final Protocol<Long, Long, Long, Long> PROTOCOL =
      new Protocol<>(Codec.LONG, Codec.LONG, Codec.LONG, Codec.LONG);
  static final long POISON = Long.MIN_VALUE;

  /** Ends the host, where {@link #POISON} only halts its group. */
  static final long FATAL = POISON + 1;

  @TempDir Path directory;
  private final List<ConfigurableApplicationContext> started = new ArrayList<>();

  static final class Total extends SumMachine {

    @Override
    protected Long apply(Long amount, long index) {
      if (amount == POISON) {
        throw new IllegalStateException("injected");
      }
      if (amount == FATAL) {
        throw new InternalError("injected");
      }
      return super.apply(amount, index);
    }
  }

  /** Only the auto-configuration that the starter works with, which starts much faster. */
  @ImportAutoConfiguration({
    BalsaAutoConfiguration.class,
    SslAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class
  })
  static class Bare {}

  static class OneGroup extends Bare {
    @Bean
    GroupService<Long, Long> service() {
      return GroupService.of(PROTOCOL, new Total(), (machine, query) -> machine.total);
    }
  }

  /** A sole member, unless the properties say otherwise. */
  ConfigurableApplicationContext start(Class<?> source, String... properties) throws IOException {
    SpringApplication application = new SpringApplication(source);
    application.setRegisterShutdownHook(false);
    Map<String, Object> defaults =
        new HashMap<>(
            Map.of(
                "balsa.id",
                "1",
                "balsa.data-dir",
                directory + "/${balsa.id}",
                "balsa.members",
                "1=" + FreePorts.address(),
                "balsa.wal.segment-bytes",
                "256KB",
                "balsa.node.tick",
                "50ms",
                "balsa.node.request-timeout",
                "30s",
                "spring.main.web-application-type",
                "none",
                "spring.main.banner-mode",
                "off",
                "logging.level.root",
                "off"));
    if (Stream.of(properties).anyMatch(each -> each.startsWith("balsa.pods."))) {
      defaults.remove("balsa.id");
    }
    application.setDefaultProperties(defaults);
    ConfigurableApplicationContext context =
        application.run(Stream.of(properties).map(each -> "--" + each).toArray(String[]::new));
    started.add(context);
    return context;
  }

  void assertRefused(Class<?> source, String message, String... properties) {
    assertThatThrownBy(() -> start(source, properties)).hasStackTraceContaining(message);
  }

  @AfterEach
  void closeAll() {
    started.forEach(ConfigurableApplicationContext::close);
  }

  static boolean isReady(ConfigurableApplicationContext context) {
    return context.getBean(ApplicationAvailability.class).getReadinessState()
        == ReadinessState.ACCEPTING_TRAFFIC;
  }
}
