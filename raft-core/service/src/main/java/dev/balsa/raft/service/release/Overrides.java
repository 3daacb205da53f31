// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.spi.MachineContext;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out which hooks a machine's class overrides. For any thread. */
@NullMarked
public final class Overrides {
  private static final Logger LOG = LoggerFactory.getLogger(Overrides.class);

  private final Class<?> type;
  private final Class<?> base;

  /** Looks at {@code type} and its superclasses below {@code base}. */
  public Overrides(Class<?> type, Class<?> base) {
    this.type = type;
    this.base = base;
  }

  public boolean has(String method, Class<?>... parameters) {
    for (Class<?> each = type; each != null && each != base; each = each.getSuperclass()) {
      try {
        var unused = each.getDeclaredMethod(method, parameters);
        return true;
      } catch (NoSuchMethodException | LinkageError e) {
        // Reflection fails if another method names a class that is absent, which is legal.
        LOG.trace("{} has no usable {}", each, method, e);
      }
    }
    return false;
  }

  /**
   * Refuses a machine that may keep fields beside its database. The copy would never fill its
   * fields, and those of the new machine would miss the commands that the copy has run.
   *
   * @param action the parameter type of {@code aroundImport}
   */
  public void requireNoStateHook(Class<?> action) {
    refuse("openDatabase", MachineContext.class);
    refuse("installDatabase", Path.class, long.class);
    refuse("reopenAfterFailure");
    refuse("reopenDatabaseAfterFailure");
    refuse("beforeImport", Optional.class);
    refuse("aroundImport", action);
    refuse("importState", DataInputStream.class);
    refuse("importDatabase", DataInputStream.class, Map.class, long.class);
    refuse("commit", long.class);
  }

  private void refuse(String hook, Class<?>... parameters) {
    if (has(hook, parameters)) {
      throw new IllegalArgumentException(
          "runUntil needs machines that keep all state in the database, but %s overrides %s, and so may keep some in fields; deploy a release without that method first, or ask version() in place of runUntil"
              .formatted(type.getName(), hook));
    }
  }
}
