// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static dev.balsa.raft.model.GatedFeature.RECORDED_FACTS;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.release.BuildMisfit;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.spi.DurableStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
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
 * <p>From feature level 9 on, the group's recorded facts replace the file beside the database. The
 * one in a checkpoint lets a member refuse that before it has replaced its own database.
 *
 * <p><b>Threads.</b> As {@link DurableMachine}.
 */
@NullMarked
final class ReleaseRecord {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME + ".builds");

  static final String FILE = "balsa.release";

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
  private final @Nullable HostedMachine control;

  /** What the file was last updated for; a version of 0 if it must be updated. */
  private int version;

  private long generation;

  /** Whether the facts have replaced the file. */
  private boolean isReplaced;

  ReleaseRecord(
      HostContext context, long group, DurableStateMachine<?> machine, MachineDirectory files) {
    this.context = context;
    this.group = group;
    this.file = files.releaseRecord();
    this.control =
        HostedMachine.find(machine)
            .filter(each -> each.runsPreviousRelease() && context.options.checkRelease())
            .orElse(null);
    context.state.wrongBuilds.remove(group);
    if (context.options.checkRelease()) {
      Consumer<String> onRefusal = finding -> context.state.wrongBuilds.put(group, finding);
      HostedMachine.find(machine)
          .ifPresent(typed -> typed.enforceFacts(context.options.acceptRelease(), onRefusal));
    }
  }

  /**
   * Refuses a release that the next one could not keep, while it can still be changed.
   *
   * @param isNewService whether the host founds this group, and has no database yet
   */
  void requireKeepable(boolean isNewService) throws IOException {
    ReleaseId own = control == null ? null : releaseOf(control, control.supportedVersion());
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
    if (stored != null
        && control != null
        && stored.version == control.version()
        && !hasFacts(control, index)) {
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

  private void requireFit(HostedMachine build, Stored stored, String who) throws IOException {
    BuildMisfit misfit = misfit(build, stored);
    if (misfit != null && !isAccepted(build, stored)) {
      context.state.wrongBuilds.put(group, misfit.finding(who));
      throw new WrongBuildException(misfit.refusal(who, acceptableHash(build, stored)));
    } else if (misfit != null) {
      LOG.warn("group {}: {}; node.accept-release lets it start", group, misfit.finding(who));
    }
  }

  private boolean isAccepted(HostedMachine build, Stored stored) {
    String accepted = context.options.acceptRelease();
    return !accepted.isEmpty() && accepted.equals(acceptableHash(build, stored));
  }

  /** The value of node.accept-release that lets this build start; empty if none does. */
  private static String acceptableHash(HostedMachine build, Stored stored) {
    // Without code for the version, the setting names the build's own release.
    ReleaseId named = releaseOf(build, stored.version);
    if (named == null && stored.version < build.supportedVersion()) {
      named = releaseOf(build, build.supportedVersion());
    }
    return named == null ? "" : named.hash();
  }

  private static @Nullable ReleaseId releaseOf(HostedMachine build, int version) {
    String id = version > build.supportedVersion() ? null : build.releaseAt(version);
    return id == null ? null : ReleaseId.parse(id);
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
    BuildMisfit misfit = misfit(control, stored);
    if (misfit != null && !isAccepted(control, stored)) {
      context.state.wrongBuilds.put(group, misfit.finding(OWN_DATA));
      throw new WrongBuildException(
          misfit.refusal(OWN_DATA, "") + ". This build also fails with: " + failure.getMessage(),
          failure);
    }
  }

  /** Null if the build has the stored release, or cannot be hashed. */
  private static @Nullable BuildMisfit misfit(HostedMachine build, Stored stored) {
    ReleaseId own = releaseOf(build, stored.version);
    return own != null && own.fits(stored.release)
        ? null
        : new BuildMisfit(stored.version, stored.release, own);
  }

  private static boolean isAtLevelOfFacts(HostedMachine build) {
    return !build.lacksFeatureLevel(RECORDED_FACTS.level());
  }

  private static boolean hasFacts(HostedMachine build, long index) {
    return isAtLevelOfFacts(build) && build.hasFacts(index);
  }

  /** The database has been opened or replaced, and is at this index. */
  void onReplaced(long index) {
    version = 0;
    isReplaced = false;
    // An empty member has run nothing, and must accept the group's build after a wrong one.
    if (index == 0 || control == null) {
      store(null);
    } else {
      onApplied(index);
    }
  }

  /** Updates the file after a raise, or in a new founding. */
  void onApplied(long index) {
    if (control == null || isReplaced) {
      return;
    } else if (isAtLevelOfFacts(control)) {
      // Until the facts are recorded, the file of level 8 stays as it is.
      isReplaced = hasFacts(control, index);
      if (isReplaced) {
        store(null);
      }
    } else if (!control.lacksFeatureLevel(RECORDED_FACTS.level() - 1)
        && (version != control.version() || generation != Founding.generationOf(index))) {
      // A new group that has not logged its level yet may never need the file.
      String line = lineAt(index);
      version = control.isReleaseProvisional() ? 0 : control.version();
      generation = Founding.generationOf(index);
      store(line);
    }
  }

  /** What the file holds for the current state; null if there must be none. */
  @Nullable String lineAt(long index) {
    if (control == null || control.isReleaseProvisional()) {
      return null;
    }
    ReleaseId id = releaseOf(control, control.version());
    if (id == null || id.jarHash().isEmpty()) {
      return null;
    }
    return "%s version %s method 1 hash %s\n%s"
        .formatted(foundingAt(index), control.version(), id.jarHash(), id);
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
