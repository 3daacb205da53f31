// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import dev.balsa.examples.kv.machine.MachineSnapshot;
import dev.balsa.examples.kv.settings.ServerOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The flags that keep a restore from reusing revisions that clients have already seen. */
@NullMarked
final class RevisionBump {
  /** Leaves the store room to grow without overflow. */
  static final long MAX_REVISION = 1L << 62;

  /**
   * What each restore number adds. The bumps of a thousand forced recoveries fit in between, which
   * the backup may not know of. With number 999 a revision is still exact in JSON.
   */
  private static final long PER_NUMBER = 1_000 * ServerOptions.DEFAULT_REVISION_BUMP;

  private static final Pattern TOKEN_NUMBER = Pattern.compile("(?<!\\d)\\d{1,3}$");

  @Spec(Spec.Target.MIXEE)
  @SuppressWarnings("NullAway.Init") // Set by picocli.
  private CommandSpec command;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "add N to the saved revision and compact there, so that watches from before the restore"
              + " end with a compaction error; 0 keeps the history and reuses revisions, as etcd does"
              + " (default: 10^12, times the number, if any, at the end of"
              + " --initial-cluster-token)")
  private @Nullable Long given;

  @Option(names = "--mark-compacted", description = "implied by a --bump-revision above 0")
  private @Nullable Boolean isCompacted;

  private long amount;

  /** Settles the amount for a cluster with this token, and refuses flags that make no sense. */
  void check(String token) {
    amount = given == null ? defaultFor(token) : given;
    if (amount < 0 || amount > MAX_REVISION) {
      throw new ParameterException(
          command.commandLine(),
          "--bump-revision must be between 0 and " + MAX_REVISION + ", not " + amount);
    }
    // With either alone, a watcher would still miss events without an error.
    if (isCompacted != null && isWanted() != isCompacted) {
      throw new ParameterException(
          command.commandLine(),
          isCompacted
              ? "--mark-compacted requires --bump-revision greater than 0"
              : "--mark-compacted=false requires --bump-revision 0");
    }
  }

  /** Depends only on the flags, because each member restores alone. */
  private static long defaultFor(String token) {
    Matcher digits = TOKEN_NUMBER.matcher(token);
    int number = digits.find() ? Math.max(1, Integer.parseInt(digits.group())) : 1;
    return number * PER_NUMBER;
  }

  /** The lowest number at the end of a token whose revisions are well above this bump. */
  static long numberAbove(long bump) {
    return (bump + PER_NUMBER - 1) / PER_NUMBER + 1;
  }

  /** Whether the operator has chosen the amount. */
  boolean isExplicit() {
    return given != null;
  }

  long amount() {
    return amount;
  }

  boolean isWanted() {
    return amount > 0;
  }

  /** Writes the state, bumped unless that was turned off; returns its revision. */
  long write(MachineSnapshot saved, OutputStream out) throws IOException {
    MachineSnapshot written =
        isWanted() ? saved.compactedAt(bumped(saved.contents().state().revision())) : saved;
    written.writeTo(out);
    return written.contents().state().revision();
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
              + " events without an error. Restart them, or restore without --bump-revision 0");
    }
  }
}
