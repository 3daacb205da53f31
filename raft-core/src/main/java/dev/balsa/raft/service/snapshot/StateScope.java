// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import static dev.balsa.raft.model.GatedFeature.ANY_STRING_IN_STATE;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.health.UnencodableState.Remedy;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One writing or reading of a state, at the feature level that the log states at its index. It
 * decides whether strings may have unpaired surrogates, and collects the path of a failure.
 *
 * <p><b>Threads.</b> The scope is per thread, so that it reaches a derived codec through any codec
 * that a user wraps around it, and no command or result on another thread.
 */
@NullMarked
public final class StateScope {
  private static final ThreadLocal<@Nullable StateScope> WRITING = new ThreadLocal<>();
  private static final ThreadLocal<Boolean> READS_ANY_STRING = ThreadLocal.withInitial(() -> false);

  private final boolean allowsAnyString;

  /** The exception that the other fields describe. */
  private @Nullable Exception failure;

  private boolean needsFeatureLevel;
  private String outermostRecord = "";
  private String components = "";

  private StateScope(int level) {
    this.allowsAnyString = ANY_STRING_IN_STATE.isOn(level);
  }

  /** Encodes a state. */
  public interface Writer {
    void write() throws IOException;
  }

  /**
   * Writes a state, and marks a failure of its codec with {@link UnencodableState}.
   *
   * @param isCodecAtFault asked after a failure, because a codec passes on those of the disk too
   */
  public static void write(int level, Writer state, BooleanSupplier isCodecAtFault)
      throws IOException {
    StateScope outer = WRITING.get();
    StateScope scope = new StateScope(level);
    WRITING.set(scope);
    try {
      state.write();
    } catch (IOException | RuntimeException e) {
      // A codec may throw the same object at every retry.
      if (isCodecAtFault.getAsBoolean() && UnencodableState.in(e) == null) {
        e.addSuppressed(scope.describe(e));
      }
      throw e;
    } finally {
      WRITING.set(outer);
    }
  }

  /** Reads a state that was written at this level, as {@link SnapshotMode#read} does. */
  public static <S> S read(int level, SnapshotMode.Reader<S> state) throws IOException {
    return decoding(level, () -> SnapshotMode.read(state));
  }

  /** Runs code that may decode parts of a state that was written at this level. */
  public static <S> S decoding(int level, SnapshotMode.Reader<S> code) throws IOException {
    boolean outer = READS_ANY_STRING.get();
    READS_ANY_STRING.set(ANY_STRING_IN_STATE.isOn(level));
    try {
      return code.read();
    } finally {
      READS_ANY_STRING.set(outer);
    }
  }

  public static boolean readsAnyString() {
    return READS_ANY_STRING.get();
  }

  /** Throws unless this thread writes a state that may have unpaired surrogates. */
  public static void requireAnyString() throws IOException {
    StateScope scope = WRITING.get();
    if (scope != null && scope.allowsAnyString) {
      return;
    }
    IOException refusal = new IOException("a string has an unpaired surrogate");
    if (scope != null) {
      scope.follow(refusal);
      scope.needsFeatureLevel = true;
    }
    throw refusal;
  }

  /** An exception leaves this component of a record. The innermost record calls first. */
  public static void onFailure(Exception thrown, Class<?> record, String component) {
    StateScope scope = WRITING.get();
    if (scope != null) {
      scope.follow(thrown);
      scope.outermostRecord = record.getSimpleName();
      scope.components = "." + component + scope.components;
    }
  }

  /** Forgets an earlier exception, if a user's codec has caught it and gone on. */
  private void follow(Exception thrown) {
    if (UnencodableState.withCauses(thrown).noneMatch(each -> each.equals(failure))) {
      needsFeatureLevel = false;
      outermostRecord = "";
      components = "";
    }
    failure = thrown;
  }

  private UnencodableState describe(Exception thrown) {
    follow(thrown);
    String path = components.isEmpty() ? "the state" : outermostRecord + components;
    String cause =
        needsFeatureLevel
            ? " has an unpaired surrogate, which needs feature level " + ANY_STRING_IN_STATE.level()
            : " makes its codec throw " + thrown.getClass().getName();
    return new UnencodableState(
        path + cause, needsFeatureLevel ? Remedy.FEATURE_LEVEL : Remedy.NONE);
  }
}
