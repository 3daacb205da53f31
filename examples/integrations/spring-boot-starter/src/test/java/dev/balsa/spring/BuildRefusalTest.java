// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.release.WrongBuildException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.ExitCodeEvent;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;

@Tag("slow")
class BuildRefusalTest {
  static class Refused {
    @Bean
    Runnable node(BeanFactory beans) throws IOException {
      return BuildRefusal.around(
          beans,
          () -> {
            throw new WrongBuildException("another release");
          });
    }

    @Bean
    ApplicationListener<ApplicationEvent> metrics(Runnable node) {
      return event -> node.run();
    }
  }

  @Test
  void theStatusSurvivesAListenerThatTheFailedContextCannotCreate() {
    List<Integer> statuses = new ArrayList<>();
    SpringApplication application = new SpringApplication(Refused.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    application.addListeners(
        event -> {
          if (event instanceof ExitCodeEvent exit) {
            statuses.add(exit.getExitCode());
          }
        });

    // On the main thread, Spring would install a handler that ends the JVM.
    assertThatThrownBy(CompletableFuture.runAsync(application::run)::join)
        .hasRootCauseMessage("another release");

    assertThat(statuses).containsExactly(5);
  }
}
