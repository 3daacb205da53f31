// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that take and verify a backup. */
@NullMarked
final class BackupCommands {
  private BackupCommands() {}

  /** A command that reads or writes a backup file. */
  abstract static class OnFile extends ReplicaCommands.Subcommand {
    @Parameters(
        paramLabel = "FILE",
        description =
            "The backup, a tar file, compressed if it ends in .gz or .tgz; - for standard input or output.")
    Path file = Path.of("");

    abstract void run() throws IOException, InterruptedException;

    void warnOfOmitted(BackupInfo info) {
      if (!info.omitted().isEmpty()) {
        tool.terminal.warn(
            "this backup leaves out shards %s; in a cluster that is restored from it, they are LOST until you restore or delete them"
                .formatted(info.omitted()));
      }
    }

    boolean isStandardStream() {
      return file.toString().equals("-");
    }

    @Override
    public final Integer call() {
      CountDownLatch ended = new CountDownLatch(1);
      Thread hook = interrupter(Thread.currentThread(), ended);
      Runtime.getRuntime().addShutdownHook(hook);
      try {
        run();
        return 0;
      } catch (NoSuchFileException e) {
        throw new AdminException(e.getFile() + " does not exist; check the name");
      } catch (AccessDeniedException e) {
        throw new AdminException("access to " + e.getFile() + " is denied; check its permissions");
      } catch (IOException e) {
        throw new AdminException(Objects.requireNonNullElse(e.getMessage(), e.toString()));
      } catch (InterruptedException e) {
        throw new AdminException("interrupted");
      } finally {
        tool.terminal.bar.clear();
        ended.countDown();
        try {
          Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException expected) {
          // The hook is running.
        }
      }
    }

    /** Lets the command delete its unfinished file after Ctrl-C. */
    private static Thread interrupter(Thread command, CountDownLatch ended) {
      return new Thread(
          () -> {
            command.interrupt();
            try {
              var _ = ended.await(2, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
          });
    }
  }

  static Table contents(List<BackupPart> parts) {
    Table table =
        new Table(
            "group", "kind", "index", "taken", "level", "version", "files", "bytes", "service");
    for (BackupPart part : parts) {
      table.add(
          part.group(),
          part.shards().isPresent() ? "catalog" : part.isDurable() ? "database" : "snapshot",
          part.index(),
          part.takenAt().truncatedTo(ChronoUnit.SECONDS).toString(),
          part.featureLevel(),
          part.applicationVersion(),
          part.files(),
          part.bytes(),
          part.source().serviceText());
    }
    return table;
  }

  static String summary(BackupInfo info) {
    int shards = info.parts().size() - 1;
    return "%s (%s) of service %s%s"
        .formatted(
            info.isSharded()
                ? "the catalog and " + shards + (shards == 1 ? " shard" : " shards")
                : "group " + info.parts().get(0).group(),
            ProgressBar.size(info.bytes()),
            info.source().serviceText(),
            info.omitted().isEmpty() ? "" : ", without shards " + info.omitted() + ",");
  }

  @Command(
      name = "backup",
      description = {
        "Back up the service, or one shard, while it runs.",
        "Each shard is consistent in itself, but shards are not cut at one instant."
      })
  static final class Take extends OnFile {
    private static final int ATTEMPTS = 3;

    @Mixin final Tool.Group group = new Tool.Group();

    @Option(
        names = "--without",
        split = ",",
        preprocessor = Syntax.Items.class,
        paramLabel = "SHARD",
        description = "Shards to leave out, such as a halted one. A restore makes them LOST.")
    private Set<Long> omitted = new TreeSet<>();

    @Override
    void run() throws IOException, InterruptedException {
      if (isStandardStream() && tool.terminal.streams.isOutTerminal()) {
        throw new IllegalArgumentException(
            "standard output is a terminal; redirect it, or name a file");
      } else if (group.id == Shards.CATALOG_GROUP) {
        throw new IllegalArgumentException(
            "the catalog cannot be restored without its shards; leave out --group");
      }
      Calls calls = tool.connectToRead(group.id);
      long main = calls.survey().newest().getMainGroup();
      long first = group.id == 0 ? main : group.id;
      if (group.id == 0) {
        calls.survey().replicas.keySet().stream()
            .filter(id -> id != main && (id < 0 || id > Shards.CATALOG_GROUP))
            .forEach(
                id -> tool.terminal.warn("group " + id + " is no shard; back it up with --group"));
      }
      BackupFetcher fetcher = new BackupFetcher(tool, calls, "backing up");
      if (isStandardStream()) {
        try (BackupWriter writer = BackupWriter.to(tool.terminal.streams.out())) {
          tool.terminal.warn("backed up " + summary(fetcher.writeTo(writer, first, omitted)));
        }
        return;
      }
      if (Files.isRegularFile(file)) {
        tool.terminal.confirm("replaces " + file + " once the new backup is complete");
      }
      for (int attempt = 1; ; attempt++) {
        try (BackupWriter writer = BackupWriter.to(file)) {
          tool.terminal.done(
              "backed up " + summary(fetcher.writeTo(writer, first, omitted)) + " to " + file);
          return;
        } catch (BackupFetcher.BrokenOff e) {
          if (attempt == ATTEMPTS) {
            throw e;
          }
          tool.terminal.warn(e.getMessage() + "; beginning again");
        }
      }
    }
  }

  @Command(
      name = "verify",
      description = "Check every byte of a backup, and list its groups. Needs no running service.")
  static final class Verify extends OnFile {
    @Override
    void run() throws IOException {
      if (Files.isDirectory(file) && !isStandardStream()) {
        throw new BackupException(
            BackupException.Reason.NOT_A_BACKUP, file + " is a directory; name the tar file");
      }
      try (InputStream in =
          isStandardStream() ? tool.terminal.streams.in() : Files.newInputStream(file)) {
        BackupInfo info = Backup.verify(in, each -> tool.terminal.bar.show("verifying", each));
        tool.terminal.print(contents(info.parts()));
        warnOfOmitted(info);
      }
    }
  }
}
