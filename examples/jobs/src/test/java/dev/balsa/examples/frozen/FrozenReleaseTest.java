// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.frozen;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.frozen.api.v1.Routes;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.spring.BalsaAutoConfiguration;
import dev.balsa.spring.GroupService;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.context.annotation.Bean;

@Tag("slow")
@Timeout(300)
class FrozenReleaseTest {
  @SpringBootApplication
  @ImportAutoConfiguration({
    BalsaAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class
  })
  static class Application {
    @Bean
    GroupService<String, String> service(Echo machine) {
      return GroupService.of(Codec.STRING, machine);
    }
  }

  @Test
  @SuppressWarnings("unchecked") // the bean has the service's types
  void theScanSkipsTheCopyButNotAVersionedApi(@TempDir Path directory) throws Exception {
    SpringApplication application = new SpringApplication(Application.class);
    application.setRegisterShutdownHook(false);
    try (var context =
        application.run(
            "--spring.config.name=none",
            "--spring.boot.enableautoconfiguration=false",
            "--spring.main.web-application-type=none",
            "--spring.main.banner-mode=off",
            "--logging.level.root=off",
            "--balsa.id=1",
            "--balsa.members=1=127.0.0.1:0",
            "--balsa.data-dir=" + directory,
            "--balsa.wal.segment-bytes=1MB",
            "--balsa.node.request-timeout=60s")) {
      assertThat(context.getBeansOfType(dev.balsa.examples.frozen.v1.Echo.class)).isEmpty();
      assertThat(context.getBeansOfType(Routes.class)).hasSize(1);
      TypedGroup<String, String, Echo> group = context.getBean(TypedGroup.class);
      assertThat(group.execute("hello").get(DEADLINE_SECONDS, SECONDS).value())
          .isEqualTo("hello from 2");
    }
  }
}
