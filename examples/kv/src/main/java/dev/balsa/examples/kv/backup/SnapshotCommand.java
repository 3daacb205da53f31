// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import dev.balsa.examples.kv.machine.Backup;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.InitialCluster;
import dev.balsa.examples.kv.server.LiteralParser;
import dev.balsa.examples.kv.server.MemberFlags;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.settings.WalDirectory;
import dev.balsa.raft.wal.LogBackup;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** The command line of {@code balsa-kv snapshot}. */
@Command(
    name = "balsa-kv snapshot",
    synopsisHeading = "Usage: ",
    usageHelpWidth = 100,
    header = "Works with files that 'etcdctl snapshot save FILE' has saved.",
    subcommands = {SnapshotCommand.Restore.class, SnapshotCommand.Status.class})
public final class SnapshotCommand implements Runnable {
  /** A key with a tiny value takes about 140 bytes of heap, and as few as 25 in an exported log. */
  private static final int HEAP_PER_FILE_BYTE = 6;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this and exit")
  private boolean isHelpWanted;

  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  private SnapshotCommand() {}

  /** Runs the command; returns the exit status. */
  public static int run(String[] arguments, Function<String, String> environment) {
    CommandLine parser = new LiteralParser(new SnapshotCommand(), environment);
    parser.setParameterExceptionHandler(
        (problem, words) -> {
          String name = problem.getCommandLine().getCommandSpec().qualifiedName();
          System.err.println(name + ": " + problem.getMessage());
          System.err.println(name + " --help lists the flags");
          return Ending.MISUSED;
        });
    parser.setExecutionExceptionHandler(
        (failure, command, words) -> {
          System.err.println(
              command.getCommandSpec().qualifiedName()
                  + ": "
                  + (failure instanceof NoSuchFileException
                      ? "there is no file " + failure.getMessage()
                      : failure.getMessage()));
          return Ending.FAILED;
        });
    try {
      return parser.execute(arguments);
    } catch (OutOfMemoryError e) {
      // Only replaying an exported log shows how large its store is. The store is unreachable by
      // now, and a restore has deleted what it wrote.
      CommandLine.Model.CommandSpec command = parser.getParseResult().subcommand().commandSpec();
      Path file = command.positionalParameters().get(0).getValue();
      System.err.println(command.qualifiedName() + ": " + heapAdvice(file, e));
      return Ending.FAILED;
    }
  }

  private static String heapAdvice(Path file, OutOfMemoryError cause) {
    long heapMib = Runtime.getRuntime().maxMemory() >> 20;
    long fileMib = file.toFile().length() >> 20;
    long neededMib = Math.max(2 * heapMib, HEAP_PER_FILE_BYTE * fileMib + 128);
    return ("the store in %s (%s MiB) does not fit in a heap of %s MiB (%s); nothing was changed."
            + " Set BALSA_JAVA_OPTS=-Xmx%sm for this command")
        .formatted(file, fileMib, heapMib, cause.getMessage(), neededMib);
  }

  static void warn(String message) {
    System.err.println("warning: " + message);
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "restore or status is expected");
  }

  /** Makes a data directory of a file. */
  @Command(
      name = "restore",
      sortOptions = false,
      usageHelpWidth = 100,
      header =
          "Makes the data directory of a member of a new cluster that begins with a saved store.",
      description = {
        "",
        "Run it for each first member, with the same FILE, --bump-revision, --initial-cluster and"
            + " --initial-cluster-token; then start the members with the same cluster flags. Leases begin"
            + " anew, or at etcd's last checkpoint. Members of the old cluster are not touched, and do not know the new one.",
        ""
      },
      footer = {
        "",
        "  balsa-kv snapshot restore backup.db --name a --data-dir /var/lib/kv \\",
        "      --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380 --initial-cluster-token restore-1",
        "",
        "Exit status: 0 done, 1 not possible, with the reason and nothing changed, 2 wrong usage."
      })
  static final class Restore implements java.util.concurrent.Callable<Integer> {
    @Parameters(
        paramLabel = "FILE",
        description = "a snapshot saved from Balsa or etcd 3.4 to 3.7, or by 'wal export'")
    private Path file;

    @Mixin private MemberFlags member;

    @Mixin private RevisionBump bump;

    @Option(
        names = "--skip-hash-check",
        description =
            "accept an etcd file without a valid SHA-256, such as a copy of member/snap/db")
    private boolean skipsHashCheck;

    @Option(names = "--initial-memory-map-size", paramLabel = "BYTES", description = "ignored")
    private String memoryMapSize;

    @Option(
        names = "--wal-dir",
        paramLabel = "DIR",
        description = "must be empty or inside --data-dir, where the log is kept")
    private String walDirectory = "";

    @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        description = "print this and exit")
    private boolean isHelpWanted;

    @Override
    public Integer call() throws IOException {
      InitialCluster cluster = member.cluster(List.of(ServerCommand.DEFAULT_PEER_URL));
      bump.check(cluster.token());
      if (!walDirectory.isBlank()
          && !new WalDirectory(Path.of(walDirectory.strip()), member.dataDirectory())
              .isInDataDirectory()) {
        throw new ParameterException(
            spec.commandLine(),
            "--wal-dir is not supported: the log is kept in --data-dir; put that on the log's disk");
      }
      long revision =
          new Restoration(file, cluster, member.dataDirectory(), bump, !skipsHashCheck).run();
      bump.warnIfAbsent(revision);
      System.out.println(
          "made "
              + member.dataDirectory()
              + " the data directory of member "
              + cluster.self()
              + ", with the store at revision "
              + revision);
      return 0;
    }
  }

  /** Tells what is in a file. */
  @Command(
      name = "status",
      usageHelpWidth = 100,
      header = "Reads a saved store, and tells whether it is intact and at which revision it is.")
  static final class Status implements java.util.concurrent.Callable<Integer> {
    @Parameters(
        paramLabel = "FILE",
        description = "a snapshot saved from Balsa or etcd 3.4 to 3.7, or by 'wal export'")
    private Path file;

    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        description = "print this and exit")
    private boolean isHelpWanted;

    @Override
    public Integer call() throws IOException {
      if (!LogBackup.isBackup(file) && !Backup.isBackup(file)) {
        boolean hasHash = EtcdSnapshot.hasTrailer(file);
        try (EtcdSnapshot etcd = EtcdSnapshot.open(file, hasHash, SnapshotCommand::warn)) {
          System.out.printf(
              "%s is %s: revision %s, %s bytes, saved by etcd%n",
              file,
              hasHash ? "intact" : "readable, but has no SHA-256",
              etcd.revision(),
              Files.size(file));
        }
        return 0;
      }
      try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
        long revision =
            LogBackup.isBackup(file)
                ? ExportedLog.load(file).contents().state().revision()
                : Backup.read(in, OutputStream.nullOutputStream());
        System.out.println(
            file + " is intact: revision " + revision + ", " + Files.size(file) + " bytes");
      }
      return 0;
    }
  }
}
