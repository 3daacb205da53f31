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

  /**
   * Looks at a machine's classes below its base class for a database.
   *
   * @throws IllegalArgumentException if it has none that can share its database with a copy
   */
  public static Overrides ofMachine(Class<?> type, Class<?> durable) {
    for (Class<?> each = type; each != null && each != durable; each = each.getSuperclass()) {
      if (new Overrides(each, each.getSuperclass()).has("shareDatabaseWith", durable)) {
        return new Overrides(type, each);
      }
    }
    throw new IllegalArgumentException(
        "runPreviousRelease needs a JdbcMachine or a RocksMachine, but %s has a database of its own; ask version() in its place"
            .formatted(type.getName()));
  }

  public boolean has(String method, Class<?>... parameters) {
    for (Class<?> each = type; each != null && each != base; each = each.getSuperclass()) {
      try {
        var _ = each.getDeclaredMethod(method, parameters);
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
   * @param call the method that the error names
   * @param action the parameter type of {@code aroundImport}
   */
  public void requireNoStateHook(String call, Class<?> action) {
    refuse(call, "openDatabase", MachineContext.class);
    refuse(call, "installDatabase", Path.class, long.class);
    refuse(call, "reopenAfterFailure");
    refuse(call, "reopenDatabaseAfterFailure");
    refuse(call, "beforeImport", Optional.class);
    refuse(call, "aroundImport", action);
    refuse(call, "importState", DataInputStream.class);
    refuse(call, "importDatabase", DataInputStream.class, Map.class, long.class);
    refuse(call, "commit", long.class);
  }

  private void refuse(String call, String hook, Class<?>... parameters) {
    if (has(hook, parameters)) {
      throw new IllegalArgumentException(
          "%s needs machines that keep all state in the database, but %s overrides %s, and so may keep some in fields; deploy a release without that method first, or ask version() in place of %s"
              .formatted(call, type.getName(), hook, call));
    }
  }
}
