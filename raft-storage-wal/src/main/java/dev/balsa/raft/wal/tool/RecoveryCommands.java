// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.tool;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogComparison;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.engine.RecoveryReport;
import dev.balsa.raft.wal.inspect.GroupReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The subcommands of {@code wal} for {@link OfflineRecovery}. */
@NullMarked
@SuppressWarnings("NullAway.Init") // Picocli sets the fields.
final class RecoveryCommands {
  private static final String LOSS = "--accept-data-loss";
  private static final String LOSS_TEXT =
      "Accept a corrupt directory. Each group keeps its entries up to the first unreadable one.";
  private static final Pattern ADDRESS =
      Pattern.compile("(\\[[\\w:.%-]+]|[\\p{L}\\p{N}_.-]+):([1-9]\\d{0,4})");

  private RecoveryCommands() {}

  /** What the commands that work on one directory have in common. */
  abstract static class OnDirectory implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(index = "0", paramLabel = "DIR", description = "A stopped member's log directory.")
    private Path directory;

    @Option(names = "--dry-run", description = "Check and report, but write nothing.")
    boolean isDryRun;

    abstract RecoveryReport run(OfflineRecovery recovery) throws IOException;

    /** What was done, and what the operator does next. */
    abstract String outcome(RecoveryReport report);

    @Override
    public Integer call() throws IOException {
      RecoveryReport report;
      try {
        report = run(OfflineRecovery.of(directory).withDryRun(isDryRun));
      } catch (IllegalArgumentException e) {
        throw new ParameterException(spec.commandLine(), e.getMessage(), e);
      }
      PrintWriter out = spec.commandLine().getOut();
      print(out, report);
      if (report.oldFiles() != null) {
        out.println("new cluster id: " + Long.toHexString(report.clusterId()));
        out.println("the old files are in " + report.oldFiles());
      }
      out.println(isDryRun ? "dry run: nothing was written" : outcome(report));
      return 0;
    }
  }

  private static void print(PrintWriter out, RecoveryReport report) {
    out.printf(
        "%s: member %s of cluster %x%n",
        report.directory(), Long.toUnsignedString(report.memberId()), report.formerClusterId());
    for (GroupReport group : report.groups()) {
      Membership membership = report.memberships().getOrDefault(group.group(), Membership.NONE);
      out.printf(
          Locale.ROOT,
          "  group %d: last entry %d in term %d, commit %d, snapshot %d, members %s, founding %s%n",
          group.group(),
          group.last().index(),
          group.last().term(),
          group.hardState().commit(),
          group.snapshot().index(),
          text(membership),
          membership.founding());
    }
    report.losses().forEach(loss -> out.println("LOST: " + loss));
    report.warnings().forEach(warning -> out.println("warning: " + warning));
  }

  /** In the form that the commands accept. */
  private static String text(Membership membership) {
    return membership.members().stream()
        .map(member -> Long.toUnsignedString(member.id()) + "=" + Members.addressOf(member))
        .collect(Collectors.joining(","))
        .replaceAll("\\p{Cc}", "?");
  }

  private static Members parse(List<String> list) {
    Members members = Members.of(list.toArray(String[]::new));
    for (String address : members.addresses().values()) {
      Matcher parts = ADDRESS.matcher(address);
      if (!parts.matches()
          || Integer.parseInt(parts.group(2)) > 65_535
          || parts.group(1).matches("0\\.0\\.0\\.0|\\[[0:]+]")) {
        throw new IllegalArgumentException(
            "'"
                + address.replaceAll("\\p{Cc}", "?")
                + "' is no address that peers can dial; give HOST:PORT, with a port from 1 to 65535");
      }
    }
    return members;
  }

  @Command(
      name = "compare",
      mixinStandardHelpOptions = true,
      description = "Shows which of several members' directories is furthest. Changes nothing.")
  static final class Compare implements Callable<Integer> {
    @Spec private CommandSpec spec;

    @Parameters(arity = "1..*", paramLabel = "DIR", description = "Stopped members' directories.")
    private List<Path> directories;

    @Override
    public Integer call() throws IOException {
      LogComparison comparison =
          OfflineRecovery.compare(directories.stream().map(WalConfig::of).toList());
      PrintWriter out = spec.commandLine().getOut();
      comparison.logs().forEach(log -> print(out, log));
      comparison
          .furthestByGroup()
          .forEach((group, best) -> out.println("furthest in group " + group + ": " + names(best)));
      out.println(
          comparison.furthestByGroup().containsValue(List.of())
              ? "no directory is furthest, because they belong to different foundings"
              : comparison.furthest().isEmpty()
                  ? "no directory is furthest in all groups, so forcing any one may lose writes that"
                      + " another has. To keep them, start the hosts and run 'balsa-admin recover --all'. Without shards, export each and restore every group from its"
                      + " furthest"
                  : "furthest in all groups: " + names(comparison.furthest()));
      comparison.warnings().forEach(warning -> out.println("warning: " + warning));
      return 0;
    }

    private static String names(List<Path> paths) {
      return paths.isEmpty()
          ? "none"
          : paths.stream().map(Path::toString).collect(Collectors.joining(", "));
    }
  }

  @Command(
      name = "force-membership",
      mixinStandardHelpOptions = true,
      description = {
        "Makes one member's whole log a new cluster, after a quorum is lost for good.",
        "Run it on one directory only. Writes that this member had not received are lost."
      })
  static final class Force extends OnDirectory {
    @Option(
        names = "--members",
        paramLabel = "ID=HOST:PORT",
        split = ",",
        description =
            "The new members, with this one; ids are decimal. The others join with empty"
                + " directories and vote once they have caught up. Default: this one alone.")
    private @Nullable List<String> members;

    @Option(names = LOSS, description = LOSS_TEXT)
    private boolean acceptsLoss;

    @Override
    RecoveryReport run(OfflineRecovery recovery) throws IOException {
      OfflineRecovery accepting = recovery.withDataLossAccepted(acceptsLoss);
      return members == null
          ? accepting.forceMembership()
          : accepting.forceMembership(parse(members));
    }

    @Override
    String outcome(RecoveryReport report) {
      return "Start this member; it is the only voter. Then "
          + (members == null || members.size() == 1
              ? "add other members, with empty directories."
              : "let the others join with empty directories. Do not run this command for them.");
    }
  }

  @Command(
      name = "set-addresses",
      mixinStandardHelpOptions = true,
      description = {
        "Changes the peer addresses of all members at once.",
        "Stop all members, and run it for each with the same list. Nothing is lost."
      })
  static final class SetAddresses extends OnDirectory {
    @Option(
        names = "--members",
        paramLabel = "ID=HOST:PORT",
        split = ",",
        required = true,
        description = "All members with their new addresses; 'wal compare DIR' shows the ids.")
    private List<String> members;

    @Override
    RecoveryReport run(OfflineRecovery recovery) throws IOException {
      return recovery.setAddresses(parse(members));
    }

    @Override
    String outcome(RecoveryReport report) {
      return (report.oldFiles() == null ? "These addresses were set already. " : "")
          + "Run this with the same list for every other member; until then it is refused.";
    }
  }

  @Command(
      name = "reinstate",
      mixinStandardHelpOptions = true,
      description = {
        "Lets a member start again that stopped as part of a second founding.",
        "Use it only if this directory holds the real data. Nothing is lost."
      })
  static final class Reinstate extends OnDirectory {
    @Override
    RecoveryReport run(OfflineRecovery recovery) throws IOException {
      return recovery.reinstate();
    }

    @Override
    String outcome(RecoveryReport report) {
      return "Stop the members of the other founding and empty their directories; then start this one.";
    }
  }

  @Command(
      name = "export",
      mixinStandardHelpOptions = true,
      description = {
        "Writes a backup with each group's snapshot and all later commands.",
        "'balsa-kv snapshot restore' and the class LogBackup read it."
      })
  static final class Export extends OnDirectory {
    @Parameters(index = "1", paramLabel = "FILE", description = "The backup; must not exist.")
    private Path file;

    @Option(names = LOSS, description = LOSS_TEXT)
    private boolean acceptsLoss;

    @Override
    RecoveryReport run(OfflineRecovery recovery) throws IOException {
      return recovery.withDataLossAccepted(acceptsLoss).exportBackup(file);
    }

    @Override
    String outcome(RecoveryReport report) {
      return "wrote " + file;
    }
  }
}
