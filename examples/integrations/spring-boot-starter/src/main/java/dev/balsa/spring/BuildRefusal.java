// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static org.springframework.context.support.AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME;

import dev.balsa.raft.release.WrongBuildException;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.ExitCodeGenerator;
import org.springframework.context.event.ApplicationEventMulticaster;

/** Ends a start whose build is refused with the exit status that {@code BalsaServer} uses. */
@NullMarked
final class BuildRefusal extends IOException implements ExitCodeGenerator {
  private static final long serialVersionUID = 1;

  interface Start<T> {
    T run() throws IOException;
  }

  private BuildRefusal(Exception cause) {
    super(cause.getMessage(), cause);
  }

  static <T> T around(BeanFactory beans, Start<T> start) throws IOException {
    try {
      return start.run();
    } catch (IOException | RuntimeException e) {
      if (WrongBuildException.isCauseOf(e)) {
        // Spring publishes the status to the failed context, and loses it if a listener cannot be
        // created there, such as one of Actuator's.
        beans
            .getBean(APPLICATION_EVENT_MULTICASTER_BEAN_NAME, ApplicationEventMulticaster.class)
            .removeApplicationListenerBeans(any -> true);
        throw new BuildRefusal(e);
      }
      throw e;
    }
  }

  @Override
  public int getExitCode() {
    return WrongBuildException.EXIT_STATUS;
  }
}
