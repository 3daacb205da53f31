// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineControl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers which release a replica runs at its group's application version, in a file beside the
 * database and in each checkpoint, and refuses a build that has another. Two builds of one version
 * could apply a command differently. The file is not replicated, and a missing one proves nothing.
 *
 * <p><b>Threads.</b> As {@link DurableMachine}.
 */
@NullMarked
final class ReleaseRecord {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME + ".builds");

  static final String FILE = "balsa.release";

  /** Names the way of hashing. Hashes of different methods cannot be compared. */
  private static final int METHOD = 1;

  private static final Pattern LINE =
      Pattern.compile("(.+) version (\\d{1,9}) method " + METHOD + " hash (\\p{XDigit}{16})");

  /** A member's own file says nothing of the others: this one may have run the wrong build. */
  private static final String OWN_DATA = "this member has run";

  private final HostContext context;
  private final long group;
  private final Path file;

  /** Null if the machine does not call {@code runPreviousRelease}, or the check is off. */
  private final @Nullable MachineControl control;

  /** What the file was last updated for; a version of 0 if it must be updated. */
  private int version;

  private long generation;

  ReleaseRecord(
      HostContext context, long group, DurableStateMachine<?> machine, MachineDirectory files) {
    this.context = context;
    this.group = group;
    this.file = files.releaseRecord();
    this.control =
        machine
            .machineControl()
            .filter(each -> each.runsPreviousRelease() && context.options.checkRelease())
            .orElse(null);
    context.state.wrongBuilds.remove(group);
    if (control != null
        && Objects.equals(control.releaseHash(control.supportedVersion()), "")
        && context.state.reportedUnhashedBuild.compareAndSet(false, true)) {
      LOG.warn(
          "this build cannot be hashed, because {} is in no jar, so this member cannot check that it runs the group's release; deploy a jar",
          machine.getClass().getName());
    }
  }

  /** Checks the build against the database that has been opened at this index. */
  void requireFitsDatabase(long index) throws IOException {
    Matcher stored = read(file, index);
    if (stored != null && control != null && versionOf(stored) == control.version()) {
      requireFit(control, stored, OWN_DATA);
    }
  }

  /** Checks the build against the checkpoint that is about to be installed at this index. */
  void requireFitsCheckpoint(Path checkpoint, long index) throws IOException {
    Matcher stored = read(checkpoint.resolve(FILE), index);
    if (stored != null && control != null) {
      requireFit(control, stored, "the group runs");
    }
  }

  private static int versionOf(Matcher line) {
    return Integer.parseInt(line.group(2));
  }

  /** Null if the file proves nothing, as after a restore, which founds the group anew. */
  private @Nullable Matcher read(Path path, long index) throws IOException {
    String text = control == null ? null : MachineDirectory.read(path);
    Matcher line = LINE.matcher(Objects.toString(text, ""));
    return line.matches() && line.group(1).equals(foundingAt(index)) ? line : null;
  }

  private String foundingAt(long index) {
    return "cluster %s group %s generation %s"
        .formatted(
            Long.toHexString(context.identity.clusterId()),
            Long.toUnsignedString(group),
            Founding.generationOf(index));
  }

  private void requireFit(MachineControl build, Matcher stored, String who) throws IOException {
    String finding = misfit(build, stored, who);
    if (finding == null) {
      return;
    }
    String named = acceptableHash(build, stored);
    if (named.isEmpty()) {
      throw refusal(stored, finding, "", null);
    } else if (!context.options.acceptRelease().equals(named)) {
      String override =
          " Only if the others already run this build, the group has halted or the deployed jar is lost, start this build once with --node.accept-release=%s. Then run 'balsa-admin check'.";
      throw refusal(stored, finding, override.formatted(named), null);
    }
    LOG.warn("group {}: {}; node.accept-release lets it start", group, finding);
  }

  /** The value of node.accept-release that lets this build start; empty if none does. */
  private static String acceptableHash(MachineControl build, Matcher stored) {
    // Without code for the version, the setting names the build's own release.
    int used = versionOf(stored);
    int named = used < build.oldestRunnableVersion() ? build.supportedVersion() : used;
    return used > build.supportedVersion() ? "" : Objects.toString(build.releaseHash(named), "");
  }

  /**
   * A wrong build can fail to open the database, as with other migrations. This then throws the
   * refusal, because that failure's own advice would only lead to it.
   */
  void maybeBlameBuild(Exception failure, long lastIndex) throws IOException {
    Matcher stored = read(file, lastIndex);
    if (stored == null || control == null) {
      return;
    }
    String finding = misfit(control, stored, OWN_DATA);
    String accepted = context.options.acceptRelease();
    if (finding != null
        && (accepted.isEmpty() || !accepted.equals(acceptableHash(control, stored)))) {
      throw refusal(
          stored, finding, " This build also fails with: " + failure.getMessage() + ".", failure);
    }
  }

  /** Null if the build has the stored release, or cannot be hashed. */
  private static @Nullable String misfit(MachineControl build, Matcher stored, String who) {
    int used = versionOf(stored);
    String own = used > build.supportedVersion() ? null : build.releaseHash(used);
    return stored.group(3).equals(own) || Objects.equals(own, "")
        ? null
        : "%s the release %s at application version %s, but this build has %s for that version"
            .formatted(who, stored.group(3), used, own == null ? "no code" : "the release " + own);
  }

  private IOException refusal(
      Matcher stored, String finding, String more, @Nullable Exception cause) {
    context.state.wrongBuilds.put(group, finding);
    return new IOException(
        "%s. Start the jar that the other members run. To deploy new code, run 'balsa-admin keep-release %s DEPLOYED_JAR' in the project, and build again.%s This member's data is kept (see docs/4-operate/runbook.md#wrong-build)"
            .formatted(finding, versionOf(stored), more),
        cause);
  }

  /** The database has been opened or replaced, and is at this index. */
  void onReplaced(long index) {
    version = 0;
    // An empty member has run nothing, and must accept the group's build after a wrong one.
    store(index == 0 ? null : lineAt(index));
  }

  /** Updates the file after a raise, or in a new founding. */
  void onApplied(long index) {
    if (control != null
        && (version != control.version() || generation != Founding.generationOf(index))
        && !control.isReleaseProvisional()) {
      version = control.version();
      generation = Founding.generationOf(index);
      store(lineAt(index));
    }
  }

  /** What the file holds for the current state; null if there must be none. */
  @Nullable String lineAt(long index) {
    if (control == null || control.isReleaseProvisional()) {
      return null;
    }
    String hash = control.releaseHash(control.version());
    return hash == null || hash.isEmpty()
        ? null
        : "%s version %s method %s hash %s"
            .formatted(foundingAt(index), control.version(), METHOD, hash);
  }

  private void store(@Nullable String line) {
    try {
      if (line == null) {
        Files.deleteIfExists(file);
      } else if (!line.equals(MachineDirectory.read(file))) {
        FileTrees.create(FileTrees.parent(file));
        MachineDirectory.write(file, line);
      }
    } catch (IOException e) {
      // A full disk must not stop a member that has the right build.
      LOG.warn(
          "cannot write {}, so the next start may not check the build: {}", file, e.toString());
    }
  }
}
