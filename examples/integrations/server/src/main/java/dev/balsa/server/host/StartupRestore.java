// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.server.settings.SettingException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out {@code balsa.restore-from}. A note in the data directory records a finished restore,
 * so that the property can stay while the file is removed. Without the note the library decides: it
 * accepts this same restore, and refuses any other data.
 */
@NullMarked
record StartupRestore(
    String source,
    String token,
    Path dataDirectory,
    boolean isSharded,
    boolean converts,
    RestoreOptions options) {
  private static final Logger LOG = LoggerFactory.getLogger(StartupRestore.class);
  private static final String PROPERTY = "balsa.restore-from";

  void run(RaftHostBuilder host, LogDirectory log) {
    try {
      Path note = dataDirectory.resolve("restored-from");
      if (log.isFormatted()
          && Files.exists(note)
          && Arrays.equals(Files.readAllBytes(note), noteOf(log))
          && !log.peek().isUnused()) {
        LOG.info("{} is restored already, so nothing is changed", source);
        return;
      }
      restore(host);
      Files.write(
          note,
          noteOf(log),
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
    } catch (SettingException e) {
      throw e;
    } catch (InvalidOptionException e) {
      throw new SettingException(e.option().equals("token") ? "balsa.cluster-token" : PROPERTY, e);
    } catch (IOException | IllegalArgumentException e) {
      throw new SettingException(PROPERTY, e);
    }
  }

  /** With the cluster id, a note that has outlived its log does not count for the next one. */
  private byte[] noteOf(LogDirectory log) throws IOException {
    return "file=%s\ntoken=%s\ncluster=%x\n"
        .formatted(source, token, log.peek().clusterId())
        .getBytes(StandardCharsets.UTF_8);
  }

  private void restore(RaftHostBuilder host) throws IOException {
    Path file = Path.of(source);
    require(
        Files.exists(file),
        PROPERTY,
        file.toAbsolutePath()
            + " does not exist; copy the backup there. If the restored cluster runs, remove this property and balsa.members, and set balsa.join");
    LOG.info("reading {}", source);
    try (Backup backup = open(file)) {
      restore(host, backup);
    }
  }

  private Backup open(Path file) throws IOException {
    if (Files.isRegularFile(file) || Files.isDirectory(file)) {
      return Backup.open(file);
    }
    if (!Files.isDirectory(dataDirectory)) {
      DataFiles.createPrivateDirectories(dataDirectory);
    }
    try (InputStream pipe = Files.newInputStream(file)) {
      return Backup.open(pipe, dataDirectory, progress -> {});
    }
  }

  private void restore(RaftHostBuilder host, Backup backup) throws IOException {
    BackupInfo info = backup.info();
    boolean isOneGroup = info.parts().size() == 1 && info.part(1).isPresent();
    // Otherwise the service would start empty beside the restored groups.
    require(
        isSharded ? info.isSharded() || (converts && isOneGroup) : isOneGroup,
        PROPERTY,
        "%s holds %s, but this service needs %s; use a backup of the whole service%s"
            .formatted(
                source,
                info.isSharded() ? "shards" : "group " + info.parts().get(0).group(),
                isSharded ? "a catalog with its shards" : "group 1 alone",
                isSharded && isOneGroup ? ", or set balsa.convert-to-shards=true" : ""));
    RestoreResult result =
        info.isSharded() ? Shards.restore(host, backup, options) : host.restore(backup, options);
    if (result == RestoreResult.RESTORED) {
      LOG.info("restored {}, taken at {}", source, info.parts().get(0).takenAt());
    } else {
      LOG.info("{} was not restored again ({})", source, result);
    }
  }
}
