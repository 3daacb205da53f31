// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The change to a machine's schema or state that belongs to an application version. Every member
 * runs it at the log index of the raise to that version, while commands wait. Return it from {@link
 * Versioned#migrations}. Immutable.
 */
@NullMarked
public final class Migration {
  private final int version;
  private final List<String> statements;

  private final Source source;

  /** Null for SQL, and in a log entry. */
  final @Nullable Action action;

  /** Changes the state, deterministically, on the thread that applies commands. */
  public interface Action {
    /** Any exception halts the group. Skipping the entry then refuses the raise. */
    void run() throws Exception;
  }

  /**
   * What a loader of migration files has found. It is neither logged nor compared.
   *
   * @param file the name of the migration's file; empty if it has none
   * @param unsupported the files in its folder that cannot run, by the first version that needs
   *     each
   */
  public record Source(String file, Map<Integer, String> unsupported) {
    /** Copies the map. */
    public Source {
      unsupported = Map.copyOf(unsupported);
    }
  }

  Migration(int version, List<String> statements, @Nullable Action action) {
    this(version, statements, action, new Source("", Map.of()));
  }

  private Migration(int version, List<String> statements, @Nullable Action action, Source source) {
    if (version < 2) {
      throw new IllegalArgumentException(
          "a migration's version must be at least 2, because groups start at 1, but is " + version);
    }
    this.version = version;
    this.statements = List.copyOf(statements);
    this.action = action;
    this.source = source;
  }

  /**
   * For a SQL machine: deterministic DDL and DML, which run in one transaction. If they fail on an
   * empty copy of the schema, or the rows violate a constraint, the raise is refused and nothing
   * changes. Any other failure halts the group. The log carries the text, so a refused migration
   * can be corrected.
   *
   * @param version from 2
   * @param statements at least one
   */
  public static Migration sql(int version, String... statements) {
    if (statements.length == 0) {
      throw new IllegalArgumentException(
          "the migration to version %s has no statement; leave it out".formatted(version));
    }
    return new Migration(version, List.of(statements), null);
  }

  /**
   * For any other machine: a method that changes the state as {@code apply} would. A replay runs it
   * again, so do not change or remove it once a group has run it.
   *
   * @param version from 2
   */
  public static Migration of(int version, Action action) {
    return new Migration(version, List.of(), Objects.requireNonNull(action, "action"));
  }

  /** The application version that it leads to. */
  public int version() {
    return version;
  }

  /** Its SQL; empty for a method. */
  public List<String> statements() {
    return statements;
  }

  /** A copy with this source. */
  public Migration withSource(Source origin) {
    return new Migration(version, statements, action, origin);
  }

  /** Where it was loaded from. */
  public Source source() {
    return source;
  }
}
