// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.release.WrongBuildException;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.ExitCodeGenerator;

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

  static <T> T around(Start<T> start) throws IOException {
    try {
      return start.run();
    } catch (IOException | RuntimeException e) {
      if (WrongBuildException.isCauseOf(e)) {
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
