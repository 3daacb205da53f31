// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import dev.balsa.examples.kv.machine.MachineSnapshot;
import dev.balsa.examples.kv.store.State;
import dev.balsa.examples.kv.store.StoreSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The flags that keep a restore from reusing revisions that clients have already seen. */
@NullMarked
final class RevisionBump {
  /** Leaves the store room to grow without overflow. */
  static final long MAX_REVISION = 1L << 62;

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec command;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "add N to the saved revision; choose more than the writes since the backup, such as"
              + " 1000000000. Needs --mark-compacted")
  private long amount;

  @Option(
      names = "--mark-compacted",
      description =
          "compact at the new revision, so that watches from before the restore end with a"
              + " compaction error. Needs --bump-revision")
  private boolean isCompacted;

  /** Refuses values and combinations that make no sense. */
  void check() {
    if (amount < 0 || amount > MAX_REVISION) {
      throw new ParameterException(
          command.commandLine(),
          "--bump-revision must be between 0 and " + MAX_REVISION + ", not " + amount);
    }
    // With either alone, a watcher would still miss events without an error.
    if (isWanted() != isCompacted) {
      throw new ParameterException(
          command.commandLine(),
          isCompacted
              ? "--mark-compacted requires --bump-revision greater than 0"
              : "--mark-compacted is required if --bump-revision is greater than 0");
    }
  }

  long amount() {
    return amount;
  }

  boolean isWanted() {
    return amount > 0;
  }

  /** Writes the state, bumped if that was asked for; returns its revision. */
  long write(MachineSnapshot saved, OutputStream out) throws IOException {
    State state = saved.contents().state();
    if (isWanted()) {
      state = state.compactedAt(bumped(state.revision()));
    }
    new MachineSnapshot(saved.notes(), new StoreSnapshot(state, saved.contents().leases()))
        .writeTo(out);
    return state.revision();
  }

  /** The revision that a store at the saved one is raised to. */
  long bumped(long saved) throws IOException {
    if (amount > MAX_REVISION - saved) {
      throw new IOException(
          "revision %s plus --bump-revision %s exceeds %s; choose a smaller amount"
              .formatted(saved, amount, MAX_REVISION));
    }
    return saved + amount;
  }

  void warnIfAbsent(long revision) {
    if (!isWanted()) {
      System.err.println(
          "warning: revisions after "
              + revision
              + " will be used again, so clients that watch or cache across this restore can miss"
              + " events without an error. Restart them, or restore with --bump-revision 1000000000"
              + " --mark-compacted");
    }
  }
}
