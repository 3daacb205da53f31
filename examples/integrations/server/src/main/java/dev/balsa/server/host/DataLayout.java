// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.server.settings.Setting.DATA_DIR;
import static dev.balsa.server.settings.Setting.MACHINE_DIR;
import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.SettingException;
import dev.balsa.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Where a member's files are. The log is in {@code wal}, unless one lies directly in the data
 * directory, as the builders leave it.
 *
 * @param root the data directory
 * @param log the log's directory
 * @param machines the databases' directory; null if it is not known
 */
@NullMarked
public record DataLayout(Path root, Path log, @Nullable Path machines) {
  private static final String PROPERTY = "balsa.data-dir";

  /** Not only segments: what is left of a log must be repaired or refused, never ignored. */
  private static final Pattern LOG_FILE =
      Pattern.compile(
          "(lost-.*)?\\p{XDigit}{16,}\\.(wal|end).*|member\\.state|recovery-(staging|moving-.*)");

  /** Only reads. */
  public static DataLayout of(Settings settings) {
    Path root = directory(settings, DATA_DIR);
    if (root == null) {
      throw new SettingException(PROPERTY, "is not set; name a directory that survives restarts");
    }
    Path machines = directory(settings, MACHINE_DIR);
    Path wal = root.resolve("wal");
    boolean isInPlace = holdsLog(root) && !holdsLog(wal);
    Path log = isInPlace ? root : wal;
    require(
        machines == null || !isWithin(machines, log),
        "balsa.machine-dir",
        "must be outside the log's directory " + log + ", but is " + machines);
    return new DataLayout(
        root, log, machines != null || isInPlace ? machines : root.resolve("machines"));
  }

  /** Whether a path is in the directory of the log or of the databases. */
  boolean contains(Path path) {
    return isWithin(path, log) || (machines != null && isWithin(path, machines));
  }

  private static boolean isWithin(Path path, Path directory) {
    return path.toAbsolutePath().normalize().startsWith(directory.toAbsolutePath().normalize());
  }

  private static @Nullable Path directory(Settings settings, Setting setting) {
    Path path = path(settings, setting);
    require(
        path == null || !Files.isRegularFile(path),
        setting.property(),
        path + " is a file; name a directory");
    return path;
  }

  static @Nullable Path path(Settings settings, Setting setting) {
    String text = settings.text(setting);
    if (text == null) {
      return null;
    }
    // A properties file keeps these, and the member would start empty below the working directory.
    require(
        "\"'~".indexOf(text.charAt(0)) < 0,
        setting.property(),
        text + " starts with a quote or ~; write the plain path");
    return naming(setting.property(), () -> Path.of(text));
  }

  /**
   * Refuses to choose between two logs, and to start empty beside one, as when the path lacks its
   * last part.
   */
  public void requireNoOtherLog() {
    require(
        log.equals(root) || !holdsLog(root),
        PROPERTY,
        "both %s and %s hold a log; find out which one is current, and move the other away"
            .formatted(root, log));
    if (!holdsLog(log)) {
      for (Path child : list(root)) {
        require(
            !holdsLog(child) && !holdsLog(child.resolve("wal")),
            PROPERTY,
            "%1$s has no log of its own, but %2$s has one; name that directory, or move it out of %1$s to start empty"
                .formatted(root, child));
      }
    }
  }

  /** Refuses a durable machine whose database would be created anew beside an existing log. */
  public void requirePlaceFor(Object machine) {
    require(
        machines != null || !(machine instanceof DurableStateMachine<?>),
        "balsa.machine-dir",
        "is not set, and the log lies directly in "
            + root
            + "; name the directory that was passed to machineDirectory(...)");
  }

  void create() {
    if (!Files.isDirectory(root)) {
      try {
        DataFiles.createPrivateDirectories(root);
      } catch (IOException e) {
        throw new SettingException(PROPERTY, e);
      }
    }
  }

  private static boolean holdsLog(Path directory) {
    return list(directory).stream()
            .anyMatch(file -> LOG_FILE.matcher(String.valueOf(file.getFileName())).matches())
        || list(directory.resolve("snapshots")).stream()
            .anyMatch(file -> file.toString().matches(".*-\\p{XDigit}{16}\\.snap"));
  }

  /** Empty for a directory such as {@code lost+found}, which this user may not read. */
  public static List<Path> list(Path directory) {
    if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    } catch (IOException e) {
      throw new SettingException(PROPERTY, e);
    }
  }
}
