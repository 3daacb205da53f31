// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.server.host.DataLayout;
import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of a stopped member with one group, or a copy of it. Lists its commands, and
 * writes a backup of the state before one of them, or without some. No call changes the directory
 * or a backup.
 *
 * <p>{@link BalsaServer.Builder#run} offers the same as the arguments {@code history} and {@code
 * rewind}. In Spring Boot, call this class in place of {@code SpringApplication.run}.
 *
 * <p><b>Threads.</b> Immutable. The calls block, and run callbacks on the caller's thread. Make one
 * at a time for a directory.
 */
@NullMarked
public final class StoppedMember {
  private static final Logger LOG = LoggerFactory.getLogger(StoppedMember.class);
  private static final Pattern BACKUP_NAME = Pattern.compile("\\.(tar|gz|tgz)$");

  private final DataLayout layout;
  private final Consumer<String> progress;

  StoppedMember(DataLayout layout, Consumer<String> progress) {
    this.layout = layout;
    this.progress = progress;
  }

  /** The member whose {@code data-dir} this is. */
  public static StoppedMember in(Path dataDirectory) {
    Settings settings =
        new Settings(Map.of(Setting.DATA_DIR, dataDirectory.toAbsolutePath().toString()));
    return new StoppedMember(DataLayout.of(settings), LOG::info);
  }

  /** Reports each step, and every 100,000 entries, as a line of text. The default logs at INFO. */
  public StoppedMember withProgress(Consumer<String> listener) {
    return new StoppedMember(layout, Objects.requireNonNull(listener, "listener"));
  }

  /**
   * Passes on the commands that the log still holds, in order.
   *
   * @param machine only decodes the commands; it is not opened or changed
   * @param from the first index, or 0
   * @param to the last index, or {@link Long#MAX_VALUE}
   * @throws IOException if the log is missing, corrupt or in use
   */
  public void history(TypedMachine<?, ?> machine, long from, long to, Consumer<LoggedCommand> sink)
      throws IOException {
    requireRange(from, to);
    read(
        log -> {
          new OfflineReplay(log, machine, progress).history(from, to, sink);
          return true;
        });
  }

  /**
   * Passes on the same commands with their {@linkplain LoggedCommand#result results}, which it gets
   * by replaying the log over a backup. It works in a directory below {@code java.io.tmpdir}, and
   * needs disk space there for twice the state. A command has no result if it is unconfirmed, if no
   * backup ends before it, or if {@code apply} throws at or before it.
   *
   * @param machine as for {@link #rewind(TypedMachine, Path, long, Path)}
   * @param backup a backup of this cluster, or a directory such as {@code backup.dir}
   * @param from the first index, or 0
   * @param to the last index, or {@link Long#MAX_VALUE}
   * @throws IOException if the log is missing, corrupt or in use, or no backup is usable
   */
  public void history(
      TypedMachine<?, ?> machine, Path backup, long from, long to, Consumer<LoggedCommand> sink)
      throws IOException {
    requireRange(from, to);
    List<Path> backups = backupsIn(backup);
    Path scratch = Path.of(System.getProperty("java.io.tmpdir"));
    read(
        log -> {
          new OfflineReplay(log, machine, progress).history(backups, scratch, from, to, sink);
          return true;
        });
  }

  private static void requireRange(long from, long to) {
    require(from <= to, "from", "is %s, but must be at most to=%s".formatted(from, to));
  }

  /**
   * Writes an ordinary backup of the state just before an index. It works in the directory {@code
   * OUTPUT.scratch-*}, and needs disk space there for three times the state. A killed call leaves
   * that directory and perhaps {@code OUTPUT.partial}, but never an incomplete output.
   *
   * @param machine a new object of the code that ran the commands, which cannot be used afterwards.
   *     If its database is outside {@code MachineContext.directory()}, give it an empty one
   * @param backup a backup of this cluster, or a directory such as {@code backup.dir}, from which
   *     the newest usable one is chosen
   * @param before the index of the first entry to leave out
   * @param output a new file outside both inputs; compressed if it ends in {@code .gz} or {@code
   *     .tgz}
   * @throws dev.balsa.raft.backup.BackupException if the backup is corrupt or foreign, or the
   *     committed log does not lead from it to that index
   * @throws IOException also if the log is missing, corrupt or in use, or {@code apply} throws
   * @throws IllegalArgumentException for a path that breaks these rules
   * @throws IllegalStateException if the machine has already run
   */
  public BackupInfo rewind(TypedMachine<?, ?> machine, Path backup, long before, Path output)
      throws IOException {
    List<Path> backups = backupsIn(backup);
    requireOutsideInputs(output, backup);
    return read(
        log ->
            new OfflineReplay(log, machine, progress)
                .rewind(backups, before, output, Instant.now()));
  }

  /**
   * Writes an ordinary backup of the state without some commands. All other commands run again at
   * their index and their time, except that a rejected one stays rejected. The keys and sequence
   * numbers of the removed ones stay used, so that a retry does not run them.
   *
   * <p>It writes the later commands whose results change to {@code OUTPUT.changes.txt}, which it
   * replaces. The arguments, the disk space and the other exceptions are those of {@link
   * #rewind(TypedMachine, Path, long, Path)}; it also stores each result there while it works.
   *
   * <p>It replays the log twice, first as it happened and then without those commands. A client
   * that retries a removed command gets an unknown outcome with the reason {@code SKIPPED}.
   *
   * @throws dev.balsa.raft.backup.BackupException also if {@code apply} ran no command at one of
   *     the indexes, or a version raise ends differently. Unless the options accept it, also if the
   *     log ends in unconfirmed commands, or a command that had succeeded is now rejected
   */
  public UndoResult rewind(
      TypedMachine<?, ?> machine, Path backup, UndoOptions options, Path output)
      throws IOException {
    List<Path> backups = backupsIn(backup);
    requireOutsideInputs(output, backup);
    return read(
        log ->
            new OfflineReplay(log, machine, progress)
                .rewind(backups, options, output, Instant.now()));
  }

  private static List<Path> backupsIn(Path backup) {
    if (Files.isRegularFile(backup)) {
      return List.of(backup);
    }
    require(
        Files.isDirectory(backup),
        "backup",
        backup + " is not a regular file or a directory; correct the path");
    List<Path> found = new ArrayList<>();
    for (Path child : DataLayout.list(backup)) {
      found.addAll(Files.isDirectory(child) ? DataLayout.list(child) : List.of(child));
    }
    found.removeIf(
        file -> !Files.isRegularFile(file) || !BACKUP_NAME.matcher(file.toString()).find());
    require(
        !found.isEmpty(),
        "backup",
        backup + " and its subdirectories hold no *.tar, *.gz or *.tgz; name the file");
    return List.copyOf(found);
  }

  /** The inputs may be the only copy of the lost data. */
  private void requireOutsideInputs(Path output, Path backup) throws IOException {
    require(
        !Files.exists(output, LinkOption.NOFOLLOW_LINKS),
        "output",
        output + " exists; name a new file");
    Path parent = Objects.requireNonNull(output.toAbsolutePath().getParent());
    require(Files.isDirectory(parent), "output", parent + " is not a directory; create it");
    for (Path input : List.of(layout.root(), layout.log(), backup)) {
      require(
          !Files.exists(input) || !parent.toRealPath().startsWith(input.toRealPath()),
          "output",
          "%s is inside %s, which must not change; name a file elsewhere".formatted(output, input));
    }
  }

  private <T> T read(LogInspector.LogReader<T> reader) throws IOException {
    progress.accept("reading the log in " + layout.log());
    try {
      return new LogInspector(WalConfig.of(layout.log())).read(reader);
    } catch (WalException e) {
      if (!e.isDamage()) {
        throw e;
      }
      // The log's own advice is for a member that cannot start.
      throw new IOException(
          "the log is corrupt: " + e.finding() + "; stop another member, and copy its directory",
          e);
    }
  }
}
