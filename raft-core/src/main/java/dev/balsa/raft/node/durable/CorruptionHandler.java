// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StateFence;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Acts on the failures of a database, as {@link Failures} classifies them. Corruption discards the
 * database, so that a peer's replaces it; a transient failure is passed on to be retried.
 *
 * <p><b>Threads.</b> Any, unless a method says otherwise.
 */
@NullMarked
public final class CorruptionHandler {
  private final HostContext context;
  private final MachineDirectory files;
  private final Installer installer;
  private final DatabaseState state;
  private final StateFence fence;
  private volatile Consumer<IOException> onTransientFailure = failure -> {};

  CorruptionHandler(
      HostContext context,
      MachineDirectory files,
      Installer installer,
      DatabaseState state,
      StateFence fence) {
    this.context = context;
    this.files = files;
    this.installer = installer;
    this.state = state;
    this.fence = fence;
  }

  /** Sets what is called, on any thread, when the machine reports a failure that can pass. */
  public void onTransientFailure(Consumer<IOException> handler) {
    onTransientFailure = handler;
  }

  /** Acts on a failure of the current database outside {@code apply}. */
  void onFailure(Throwable failure) {
    onFailure(failure, generation());
  }

  /** Acts on a failure outside {@code apply}, of work that began in this generation. */
  void onFailure(Throwable failure, long generation) {
    if (!maybeDiscard(failure, generation)
        && Failures.isTransient(failure)
        && generation == generation()) {
      onTransientFailure.accept(failure instanceof IOException io ? io : new IOException(failure));
    }
  }

  /**
   * Has the database replaced by a peer's if this failure of it is a corruption, and returns
   * whether it is.
   */
  public boolean maybeDiscard(Throwable failure) {
    return maybeDiscard(failure, fence.generation());
  }

  /** The same for work that began in this {@linkplain #generation generation} of the state. */
  boolean maybeDiscard(Throwable failure, long generation) {
    boolean isCorrupt = Failures.corruption(failure) != null;
    if (isCorrupt) {
      fence.discard(new StateFence.Reason(true, Failures.describe(failure)), generation);
    }
    return isCorrupt;
  }

  /** How often the state has been replaced. */
  long generation() {
    return fence.generation();
  }

  /** Makes it survive a restart that the database is discarded. For the snapshot worker. */
  public void recordDiscard() throws IOException {
    if (!state.isClosed() && !context.state.terminated) {
      installer.recordDiscard();
    }
  }

  /** What an operator can do if no peer can supply the state. */
  public String remedyForDiscard() {
    return "the files in %s are kept; restore a backup, or stop this member, delete %s if it exists, and start it to use them as they are"
        .formatted(files, files.discarded());
  }
}
