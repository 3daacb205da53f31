// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** A temporary directory for the databases of a run that does not use {@link Machines}. */
@NullMarked
public final class DatabaseRoot implements AutoCloseable {
  private final TemporaryDirectory directory = new TemporaryDirectory();

  public Path path() {
    return directory.path();
  }

  @Override
  public void close() {
    directory.close();
  }
}
