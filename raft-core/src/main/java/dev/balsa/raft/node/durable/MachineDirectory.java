// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.DatabaseDisk;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of one group's durable state machine; docs/6-internals/checkpoints.md has the layout.
 *
 * <p><b>Threads.</b> Any; it has no state but the files.
 */
@NullMarked
public final class MachineDirectory {
  /** How far a received checkpoint is. Its directory is named after that and its index. */
  enum Stage {
    STAGING("staging-"),
    READY("ready-"),
    INSTALLING("installing-"),
    INSTALLED("installed-");

    private final String prefix;

    Stage(String prefix) {
      this.prefix = prefix;
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final String IDENTITY = "identity";
  private static final String KEPT = "kept-";

  private final Path path;

  MachineDirectory(Path root, long group) {
    this.path = root.toAbsolutePath().resolve("group-" + Long.toUnsignedString(group));
  }

  /**
   * Deletes a group's database and checkpoints, if they belong to this log; otherwise keeps them
   * and logs why. Its machine must be closed. To be repeated after a crash.
   */
  public static void deleteIfOwn(HostContext context, long group) throws IOException {
    if (!exists(context, group)) {
      return;
    }
    MachineDirectory files = of(context, group);
    if (FileTrees.list(files.path).isEmpty()
        || files.binding(context, group).isOwn(context.storage.formerClusterIds())) {
      delete(context, group);
    } else {
      LOG.warn(
          "group {} is deleted, but {} is kept: it belongs to {}, not to this log. Delete it yourself if it is not needed",
          group,
          files,
          Objects.requireNonNullElse(files.identity(), "an unknown owner"));
    }
  }

  /** Deletes a group's directory whatever it holds; only for one that the caller has created. */
  public static void delete(HostContext context, long group) throws IOException {
    if (exists(context, group)) {
      Path path = of(context, group).path;
      // The identity goes last, or what a crash leaves could not be recognized.
      for (Path entry : FileTrees.list(path)) {
        if (!entry.endsWith(IDENTITY)) {
          FileTrees.delete(entry);
        }
      }
      DataFiles.syncDirectory(path);
      FileTrees.delete(path);
      // A readmitted replica must not find the old database after a power cut.
      DataFiles.syncDirectory(FileTrees.parent(path));
    }
  }

  /**
   * Refuses a machine directory in which this group's database is another cluster's or member's.
   *
   * @throws IllegalStateException naming both owners
   */
  public static void requireNotForeign(HostContext context, long group) throws IOException {
    if (exists(context, group)) {
      of(context, group)
          .binding(context, group)
          .requireNotForeign(context.storage.formerClusterIds());
    }
  }

  private static MachineDirectory of(HostContext context, long group) {
    return new MachineDirectory(Objects.requireNonNull(context.machineRoot), group);
  }

  private MachineBinding binding(HostContext context, long group) {
    return new MachineBinding(context.identity, group, this, false);
  }

  public static boolean exists(HostContext context, long group) {
    Path root = context.machineRoot;
    return root != null && Files.exists(new MachineDirectory(root, group).path);
  }

  /** The size of a group's database files, without those that cannot be read now. */
  public static long dataBytes(HostContext context, long group) {
    return DatabaseDisk.bytesIn(of(context, group).data(), name -> true);
  }

  /** Whether this group's database belongs to an earlier log of this member. */
  public static boolean isOfFormerIncarnation(HostContext context, long group) throws IOException {
    return exists(context, group)
        && of(context, group).binding(context, group).isOfFormerIncarnation();
  }

  /** Renames the directory, durably; returns its new path. */
  Path setAside() throws IOException {
    return setAside("lost-");
  }

  /** The same for a database that its own log gives up, which {@link #findSetAside} never finds. */
  Path setAsideAsReplaced() throws IOException {
    return setAside("lost-replaced-");
  }

  private Path setAside(String prefix) throws IOException {
    for (int number = 1; ; number++) {
      Path target = path.resolveSibling(prefix + number + "-" + path.getFileName());
      if (!Files.exists(target)) {
        FileTrees.rename(path, target);
        return target;
      }
    }
  }

  /**
   * The last directory that was set aside with this identity; null if there is none. There can be
   * several, because earlier releases gave such names to replaced databases too.
   */
  @Nullable Path findSetAside(String identity) throws IOException {
    Pattern pattern = Pattern.compile("lost-(\\d{1,9})-" + path.getFileName());
    TreeMap<Integer, Path> found = new TreeMap<>();
    for (Path entry : FileTrees.list(FileTrees.parent(path))) {
      Matcher name = pattern.matcher(String.valueOf(entry.getFileName()));
      if (name.matches() && identity.equals(identityIn(entry))) {
        found.put(Integer.valueOf(name.group(1)), entry);
      }
    }
    return found.isEmpty() ? null : found.get(found.lastKey());
  }

  /** Gives a directory that was set aside its place back, which must be free. */
  void bringBack(Path setAside) throws IOException {
    FileTrees.rename(setAside, path);
  }

  /** The deleted groups whose directories are still there. */
  public static List<Long> leftovers(HostContext context) throws IOException {
    Path root = context.machineRoot;
    List<Long> found = new ArrayList<>();
    Set<Path> present = root == null ? Set.of() : Set.copyOf(FileTrees.list(root.toAbsolutePath()));
    if (root != null && !present.isEmpty()) {
      for (long group : context.storage.deletedGroups()) {
        if (present.contains(new MachineDirectory(root, group).path)) {
          found.add(group);
        }
      }
    }
    return found;
  }

  Path machineRoot() {
    return FileTrees.parent(path);
  }

  /** Whether any group of this host has been opened. */
  boolean hostHasDatabase() throws IOException {
    return FileTrees.list(machineRoot()).stream().anyMatch(it -> Files.exists(it.resolve("data")));
  }

  Path data() {
    return path.resolve("data");
  }

  /** The parent of the checkpoints made here; none outlives the process. */
  Path checkpoints() {
    return path.resolve("checkpoints");
  }

  /**
   * See {@link ReleaseRecord}. A release of Balsa that does not keep this file up to date deletes
   * its folder at each start, so that a rollback leaves no outdated one.
   */
  Path releaseRecord() {
    return checkpoints().resolve(ReleaseRecord.FILE);
  }

  /** Deletes the checkpoints made here, and keeps the {@link #releaseRecord}. */
  void deleteCheckpoints() throws IOException {
    if (!Files.exists(releaseRecord())) {
      FileTrees.delete(checkpoints());
      return;
    }
    for (Path entry : FileTrees.list(checkpoints())) {
      if (!entry.equals(releaseRecord())) {
        FileTrees.delete(entry);
      }
    }
  }

  /** The database as it was before the installation that is running. */
  Path previous() {
    return path.resolve("previous");
  }

  /** See {@link MachineBinding#checkOwner}. */
  Path inheritedOwner() {
    return path.resolve("inherited-owner");
  }

  /** Whether it holds anything besides its identity and a checkpoint that waits to be installed. */
  boolean hasBeenOpened() throws IOException {
    return FileTrees.list(path).stream()
        .map(entry -> String.valueOf(entry.getFileName()))
        .anyMatch(name -> !name.startsWith(IDENTITY) && !name.startsWith(Stage.READY.prefix));
  }

  /** Exists while the database waits to be replaced. */
  Path discarded() {
    return path.resolve("discarded");
  }

  /** A database that was discarded and has been replaced. */
  Path kept(long number) {
    return path.resolve(KEPT + number);
  }

  NavigableSet<Long> keptNumbers() throws IOException {
    return numbersAfter(KEPT);
  }

  /** Has the next start of this stopped group replace its database. */
  public static void markDiscarded(HostContext context, long group, StateFence.Reason reason)
      throws IOException {
    new OldDatabase(of(context, group)).mark(reason);
  }

  Path of(Stage stage, long index) {
    return path.resolve(stage.prefix + index);
  }

  /** The indexes of the checkpoints in this stage, ascending. */
  NavigableSet<Long> indexes(Stage stage) throws IOException {
    return numbersAfter(stage.prefix);
  }

  private NavigableSet<Long> numbersAfter(String prefix) throws IOException {
    TreeSet<Long> found = new TreeSet<>();
    Pattern pattern = Pattern.compile(prefix + "(\\d{1,19})");
    for (Path entry : FileTrees.list(path)) {
      Matcher name = pattern.matcher(String.valueOf(entry.getFileName()));
      if (name.matches()) {
        found.add(Long.parseUnsignedLong(name.group(1)));
      }
    }
    return found;
  }

  /** Deletes received checkpoints that a database at this index has no use for. */
  void deleteReceivedUpTo(long index) throws IOException {
    for (long found : indexes(Stage.READY).headSet(index, true)) {
      // Renamed first: what a crash leaves of it would pass for a complete checkpoint.
      FileTrees.delete(of(Stage.INSTALLED, found));
      FileTrees.rename(of(Stage.READY, found), of(Stage.INSTALLED, found));
    }
    for (Stage stage : List.of(Stage.STAGING, Stage.INSTALLED)) {
      for (long found : indexes(stage).headSet(index, true)) {
        FileTrees.delete(of(stage, found));
      }
    }
  }

  /** Changes when the directory is replaced; empty if it is gone. */
  Optional<Object> key() throws IOException {
    try {
      return Optional.of(DataFiles.keyOf(path.resolve(IDENTITY)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Whose directory this is; null if that was never recorded. */
  @Nullable String identity() throws IOException {
    return identityIn(path);
  }

  private static @Nullable String identityIn(Path directory) throws IOException {
    return read(directory.resolve(IDENTITY));
  }

  /** The line that {@link #write} has stored; null if there is no such file. */
  static @Nullable String read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return printable(new String(in.readNBytes(256), StandardCharsets.UTF_8));
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  /** Makes stored text fit for an error message. */
  static String printable(String text) {
    return text.substring(0, Math.min(text.length(), 256)).strip().replaceAll("\\p{Cntrl}", "?");
  }

  void writeIdentity(String identity) throws IOException {
    write(path.resolve(IDENTITY), identity);
  }

  /** Replaces a file by one line, atomically and durably. */
  static void write(Path file, String line) throws IOException {
    Path unfinished = file.resolveSibling(file.getFileName() + ".new");
    Files.write(unfinished, (line + "\n").getBytes(StandardCharsets.UTF_8));
    DataFiles.sync(unfinished);
    FileTrees.rename(unfinished, file);
  }

  @Override
  public String toString() {
    return path.toString();
  }
}
