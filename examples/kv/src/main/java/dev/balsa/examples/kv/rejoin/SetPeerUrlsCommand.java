// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.rejoin;

import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.MachineListener;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.LiteralParser;
import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.engine.RecoveryReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The command line of {@code balsa-kv set-peer-urls}. */
@NullMarked
@Command(
    name = SetPeerUrlsCommand.NAME,
    sortOptions = false,
    usageHelpWidth = 100,
    header = "Changes the peer URLs of all members at once, in a stopped member's data directory.",
    description = {
      "",
      "Stop all members, run this for each with the same --initial-cluster, then start them with the"
          + " new URLs. No data is lost. The cluster gets a new id, so a member that was left out is"
          + " refused until this is run for it too.",
      ""
    },
    footer = {"", "Exit status: 0 done, 1 not possible, with the reason, 2 wrong usage."})
@SuppressWarnings("NullAway.Init") // Picocli sets the fields.
public final class SetPeerUrlsCommand {
  static final String NAME = "balsa-kv set-peer-urls";

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      required = true,
      description = "the stopped member's data directory")
  private Path directory;

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL",
      split = ",",
      required = true,
      description = "all members with their new peer URLs; a member's hex id may replace its name")
  private List<String> cluster;

  @Option(names = "--dry-run", description = "check and report, but change nothing")
  private boolean isDryRun;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this and exit")
  boolean isHelpWanted;

  private SetPeerUrlsCommand() {}

  /** Runs the command; returns the exit status. */
  public static int run(String[] arguments) {
    SetPeerUrlsCommand command = new SetPeerUrlsCommand();
    CommandLine parser = new LiteralParser(command, variable -> null);
    try {
      if (!CommandLine.printHelpIfRequested(parser.parseArgs(arguments))) {
        command.call();
      }
      return 0;
    } catch (ParameterException | IllegalArgumentException e) {
      System.err.println(NAME + ": " + e.getMessage());
      System.err.println(NAME + " --help lists the flags");
      return Ending.MISUSED;
    } catch (IOException e) {
      System.err.println(NAME + ": " + (e instanceof WalException ? e.getMessage() : e));
      return Ending.FAILED;
    }
  }

  private void call() throws IOException {
    SortedMap<String, List<String>> urls = urls();
    OfflineRecovery recovery = OfflineRecovery.of(directory).withDryRun(isDryRun);
    recovery.finishInterrupted();
    // Names are replicated state. A corrupt directory is refused below, with its remedy.
    KvMachine machine = new KvMachine(MachineListener.NONE);
    Membership known =
        recovery
            .withDataLossAccepted(true)
            .replay(KvMember.GROUP, machine)
            .memberships()
            .getOrDefault(KvMember.GROUP, Membership.NONE);
    Members members = Members.none();
    for (Map.Entry<String, List<String>> each : urls.entrySet()) {
      long id = idOf(each.getKey(), known, machine);
      List<String> own = PeerUrls.normalized(each.getValue());
      members = members.and(id, PeerUrls.address(own), PeerUrls.note(own));
      System.out.printf("member %s (%x): %s%n", each.getKey(), id, String.join(",", own));
    }
    RecoveryReport report = recovery.setAddresses(members);
    report.warnings().forEach(warning -> System.out.println("warning: " + warning));
    if (isDryRun) {
      System.out.println("dry run: nothing was written");
      return;
    }
    System.out.println(
        report.oldFiles() == null
            ? "these URLs were set already"
            : "the old files are in " + report.oldFiles());
    System.out.printf(
        "the cluster id is now %x; run this for every other member, which must print the same id%n",
        report.clusterId());
  }

  private SortedMap<String, List<String>> urls() {
    SortedMap<String, List<String>> urls = new TreeMap<>();
    for (String member : cluster) {
      int at = member.indexOf('=');
      if (at <= 0) {
        throw new IllegalArgumentException("'" + member + "' is not of the form NAME=URL");
      }
      String url = Url.tidy(member.substring(at + 1));
      String problem = PeerUrls.problemOf(url);
      if (problem != null) {
        throw new IllegalArgumentException("the peer URL " + url + ": " + problem);
      }
      urls.computeIfAbsent(member.substring(0, at).strip(), any -> new ArrayList<>()).add(url);
    }
    return urls;
  }

  private static long idOf(String name, Membership known, KvMachine machine) {
    List<Long> ids =
        machine.members().values().stream()
            .filter(member -> member.getName().equals(name) && known.contains(member.getID()))
            .map(member -> member.getID())
            .toList();
    if (ids.size() == 1) {
      return ids.get(0);
    }
    // A short name such as "a" is hexadecimal too.
    if (name.matches("\\p{XDigit}{10,16}")) {
      return Long.parseUnsignedLong(name, 16);
    }
    throw new IllegalArgumentException(
        "this directory knows "
            + ids.size()
            + " members named '"
            + name
            + "'; correct the name, or give the member's hex id instead, which this command prints"
            + " for other directories. Its members are "
            + known.members().stream()
                .map(member -> Long.toHexString(member.id()) + " at " + Members.addressOf(member))
                .collect(Collectors.joining(", ")));
  }
}
