// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineControl;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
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

  /** Preview 14 reads only this much, so the first line is padded to it. */
  private static final int FIRST_LINE_BYTES = 256;

  private static final int MAX_BYTES = 1 << 20;

  private static final Pattern TEXT =
      Pattern.compile("(.+) version (\\d{1,9}) method 1 hash (\\p{XDigit}{16}) *(?:\n(.+))?\n?");

  /** What a file says. */
  private record Stored(int version, ReleaseId release) {}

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
  }

  /**
   * Refuses a release that the next one could not keep, while it can still be changed.
   *
   * @param isNewService whether the host founds this group, and has no database yet
   */
  void requireKeepable(boolean isNewService) throws IOException {
    ReleaseId own = control == null ? null : control.releaseAt(control.supportedVersion());
    if (own == null || !own.hasFolder()) {
      return;
    } else if (isNewService) {
      throw new WrongBuildException(
          "a part of this release is in a class folder, so the next release could not keep it, and members could not check it. Deploy jars, as Jib does with containerizingMode=packaged. For development, start with --dev, or set checkRelease to false");
    } else if (context.state.reportedUnhashedBuild.compareAndSet(false, true)) {
      LOG.warn(
          "this build cannot be hashed whole, because a part of it is in a class folder. Before the next release, pack the same classes into a jar, and deploy that with a rolling restart");
    }
  }

  /** Checks the build against the database that has been opened at this index. */
  void requireFitsDatabase(long index) throws IOException {
    Stored stored = read(file, index);
    if (stored != null && control != null && stored.version == control.version()) {
      requireFit(control, stored, OWN_DATA);
    }
  }

  /** Checks the build against the checkpoint that is about to be installed at this index. */
  void requireFitsCheckpoint(Path checkpoint, long index) throws IOException {
    Stored stored = read(checkpoint.resolve(FILE), index);
    if (stored != null && control != null) {
      requireFit(control, stored, "the group runs");
    }
  }

  /** Null if the file proves nothing, as after a restore, which founds the group anew. */
  private @Nullable Stored read(Path path, long index) throws IOException {
    Matcher text = TEXT.matcher(control == null ? "" : textOf(path));
    if (!text.matches() || !text.group(1).equals(foundingAt(index))) {
      return null;
    }
    String id = Objects.requireNonNullElse(text.group(4), text.group(3));
    return new Stored(Integer.parseInt(text.group(2)), ReleaseId.parse(id));
  }

  private static String textOf(Path path) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      return "";
    }
  }

  private String foundingAt(long index) {
    return "cluster %s group %s generation %s"
        .formatted(
            Long.toHexString(context.identity.clusterId()),
            Long.toUnsignedString(group),
            Founding.generationOf(index));
  }

  private void requireFit(MachineControl build, Stored stored, String who) throws IOException {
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
      ReleaseId own = releaseOf(build, stored.version);
      String libraries = own == null ? "" : own.adviceOnLibraries(stored.release);
      throw refusal(stored, finding, libraries + override.formatted(named), null);
    }
    LOG.warn("group {}: {}; node.accept-release lets it start", group, finding);
  }

  /** The value of node.accept-release that lets this build start; empty if none does. */
  private static String acceptableHash(MachineControl build, Stored stored) {
    // Without code for the version, the setting names the build's own release.
    ReleaseId named = releaseOf(build, stored.version);
    if (named == null && stored.version < build.supportedVersion()) {
      named = releaseOf(build, build.supportedVersion());
    }
    return named == null ? "" : named.hash();
  }

  private static @Nullable ReleaseId releaseOf(MachineControl build, int version) {
    return version > build.supportedVersion() ? null : build.releaseAt(version);
  }

  /**
   * A wrong build can fail to open the database, as with other migrations. This then throws the
   * refusal, because that failure's own advice would only lead to it.
   */
  void maybeBlameBuild(Exception failure, long lastIndex) throws IOException {
    Stored stored = read(file, lastIndex);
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
  private static @Nullable String misfit(MachineControl build, Stored stored, String who) {
    ReleaseId own = releaseOf(build, stored.version);
    if (own != null && own.fits(stored.release)) {
      return null;
    }
    String has =
        own == null
            ? "no code for that version"
            : "the release %s for that version, which differs in %s"
                .formatted(own.hash(), own.describeDifferences(stored.release));
    return "%s the release %s at application version %s, but this build has %s"
        .formatted(who, stored.release.hash(), stored.version, has);
  }

  private IOException refusal(
      Stored stored, String finding, String more, @Nullable Exception cause) {
    context.state.wrongBuilds.put(group, finding);
    return new WrongBuildException(
        "%s. Start the jar that the other members run. To deploy new code, run 'balsa-admin keep-release %s DEPLOYED_JAR' in the project, and build again.%s This member's data is kept (see docs/4-operate/runbook.md#wrong-build)"
            .formatted(finding, stored.version, more),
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
    ReleaseId id = control.releaseAt(control.version());
    if (id == null || id.jarHash().isEmpty()) {
      return null;
    }
    String line =
        "%s version %s method 1 hash %s"
            .formatted(foundingAt(index), control.version(), id.jarHash());
    return line + " ".repeat(FIRST_LINE_BYTES - line.length()) + "\n" + id;
  }

  private void store(@Nullable String line) {
    try {
      if (line == null) {
        Files.deleteIfExists(file);
      } else if (!(line + "\n").equals(textOf(file))) {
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
