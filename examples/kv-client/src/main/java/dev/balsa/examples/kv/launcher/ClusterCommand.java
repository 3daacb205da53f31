// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Unmatched;

/**
 * The command line of {@code balsa-cluster}. The script sets two system properties: {@code
 * balsa.kv} is the program that runs a member (on Windows, a Java argument file), and {@code
 * balsa.terminal} is true if standard output is a terminal.
 */
@NullMarked
@Command(name = "balsa-cluster")
public final class ClusterCommand {
  private static final String HELP =
      """
      Usage: balsa-cluster [VERB] [--data-dir DIR]

      Runs a local cluster of balsa-kv members on loopback. Without a verb: up, then stay
      in the foreground and stop every member on Ctrl-C.

      Verbs
        up          start what does not run; ends when a linearizable read works on each member
        down        stop every member; the data stays
        status      one line a member: number, name, endpoint, pid, role, term, revision
        kill N      SIGKILL member N, as a crash would
        pause N     SIGSTOP member N, as a stalled machine would
        resume N    SIGCONT member N
        restart N   start member N (stopping it first if it runs) and wait until it serves
        add         add a member to the running cluster, start it and wait until it serves
        remove N    remove member N from the running cluster; its data stays

      Options
        --data-dir DIR       where data, logs and pids are kept (default ./balsa-data)
        --help, --version

      Options of `up` (kept in DIR: later commands need only --data-dir)
        --members COUNT      how many members (default 3)
        --client-port PORT   client port of member 1 (default 2379); member I adds 10*(I-1)
        --peer-port PORT     peer port of member 1 (default 2380); member I adds 10*(I-1)
        -- FLAGS             given to each member, e.g. -- --heartbeat-interval 50

      Exit status: 0 success, 1 failure, 2 wrong usage.
      """;

  private static final Pattern RESERVED_FLAG =
      Pattern.compile(
          "--(name|data-dir|initial-cluster)(=.*)?"
              + "|--(listen-|initial-cluster-state|initial-adv|advertise-).*");

  @Option(names = {"-h", "--help"})
  private boolean help;

  @Option(names = "--version")
  private boolean version;

  @Option(names = "--data-dir")
  private String dataDirectory = "balsa-data";

  private @Nullable Integer members;
  private @Nullable Integer clientPort;
  private @Nullable Integer peerPort;

  /** The verb, the member number and any unknown options, in their order. */
  @Unmatched private List<String> words = new ArrayList<>();

  /** The arguments after {@code --}, or null without that separator. */
  private @Nullable List<String> flags;

  private ClusterCommand() {}

  @Option(names = "--members")
  void members(String value) {
    members = number("--members", value);
  }

  @Option(names = "--client-port")
  void clientPort(String value) {
    clientPort = number("--client-port", value);
  }

  @Option(names = "--peer-port")
  void peerPort(String value) {
    peerPort = number("--peer-port", value);
  }

  /** Exits with 0 on success, 1 on failure and 2 on wrong usage. */
  public static void main(String[] arguments) throws InterruptedException {
    int status;
    try {
      ClusterCommand command = new ClusterCommand();
      command.parse(List.of(arguments));
      status = command.run() ? 0 : 1;
    } catch (UsageException e) {
      System.err.println("balsa-cluster: " + e.getMessage());
      System.err.println("balsa-cluster: try: balsa-cluster --help");
      status = 2;
    } catch (LaunchException | InvalidPathException e) {
      System.err.println("balsa-cluster: " + e.getMessage());
      status = 1;
    }
    System.exit(status);
  }

  private void parse(List<String> arguments) {
    int separator = arguments.indexOf("--");
    flags = separator < 0 ? null : arguments.subList(separator + 1, arguments.size());
    List<String> own = separator < 0 ? arguments : arguments.subList(0, separator);
    try {
      new CommandLine(this)
          .setExpandAtFiles(false)
          .setOverwrittenOptionsAllowed(true)
          .setPosixClusteredShortOptionsAllowed(false)
          .setAllowOptionsAsOptionParameters(true)
          .parseArgs(own.toArray(String[]::new));
    } catch (ParameterException e) {
      if (help || version) {
        return;
      }
      if (e instanceof MissingParameterException missing
          && missing.getMissing().get(0) instanceof OptionSpec option) {
        throw new UsageException(option.longestName() + " needs a value");
      }
      throw e.getCause() instanceof UsageException usage
          ? usage
          : new UsageException(String.valueOf(e.getMessage()));
    }
  }

  private static int number(String option, String value) {
    require(!value.isEmpty(), option + " needs a value");
    int number = ClusterSettings.number(value);
    require(number >= 0, option + " wants a number, not '" + value + "'");
    return number;
  }

  private boolean run() throws InterruptedException {
    if (help || version) {
      System.out.print(help ? HELP : "balsa-cluster " + JarReleases.describe() + "\n");
      return true;
    }
    require(!dataDirectory.isEmpty(), "--data-dir needs a value");
    for (int i = 0; i < words.size(); i++) {
      require(!words.get(i).startsWith("-"), "unknown option " + words.get(i));
      require(i < 2, "one word too many: " + words.get(i));
    }
    String verb = words.isEmpty() ? "" : words.get(0);
    String word = words.size() < 2 ? "" : words.get(1);
    boolean takesNumber = List.of("kill", "pause", "resume", "restart", "remove").contains(verb);
    require(
        takesNumber || List.of("", "up", "down", "status", "add").contains(verb),
        "unknown verb '"
            + verb
            + "'; there are up, down, status, kill N, pause N, resume N, restart N, add, remove N");
    require(takesNumber || word.isEmpty(), "'" + verb + "' takes no member number: " + word);
    if (verb.isEmpty() || verb.equals("up")) {
      return up(verb.isEmpty());
    }
    require(
        members == null && clientPort == null && peerPort == null && flags == null,
        "--members, --client-port, --peer-port and flags after -- belong to 'up'");
    int number = ClusterSettings.number(word);
    if (takesNumber) {
      require(
          !word.isEmpty(),
          "'%s' needs a member's number, e.g. balsa-cluster %s 1".formatted(verb, verb));
      require(number >= 0, "'" + word + "' is no member number");
    }
    DetachedCluster cluster = open(DetachedCluster.requireSettings(directory()));
    return switch (verb) {
      case "add" -> cluster.add();
      case "restart" -> cluster.restart(cluster.member(number));
      case "remove" -> cluster.remove(cluster.member(number));
      case "down" -> {
        cluster.down();
        yield true;
      }
      case "status" -> {
        cluster.status(Boolean.getBoolean("balsa.terminal"));
        yield true;
      }
      default -> {
        DetachedMember member = cluster.member(number);
        if (verb.equals("kill")) {
          member.kill(member.requirePid());
        } else {
          member.signal(member.requirePid(), verb.equals("pause") ? "STOP" : "CONT");
        }
        yield true;
      }
    };
  }

  private boolean up(boolean foreground) {
    // Wrong usage must be found before the directory is created.
    ClusterSettings settings = requestedSettings();
    try {
      Files.createDirectories(directory());
    } catch (IOException e) {
      throw new LaunchException(
          "cannot make the directory " + directory() + "; choose another place with --data-dir");
    }
    return open(settings).up(this::requestedSettings, foreground);
  }

  private DetachedCluster open(ClusterSettings settings) {
    String program = System.getProperty("balsa.kv", "balsa-kv");
    DetachedCluster cluster = new DetachedCluster(directory(), program, settings);
    Runtime.getRuntime().addShutdownHook(new Thread(cluster::exit, "balsa-cluster-exit"));
    return cluster;
  }

  /** The real path once it exists, because a member's process is recognized by that path. */
  private Path directory() {
    Path path = Path.of(dataDirectory).toAbsolutePath();
    if (!Files.isDirectory(path)) {
      return path;
    }
    try {
      if (Files.isExecutable(path)) {
        return path.toRealPath();
      }
    } catch (IOException e) {
      // Reported below.
    }
    throw new LaunchException("cannot enter " + path + "; see its permissions");
  }

  /** The stored settings, or the defaults, with the options of {@code up} applied. */
  private ClusterSettings requestedSettings() {
    Path directory = directory();
    ClusterSettings stored = ClusterSettings.load(directory).orElse(null);
    ClusterSettings base =
        stored != null ? stored : new ClusterSettings(3, 2379, 2380, 3, List.of(), List.of());
    int count = members != null ? members : base.founders();
    int client = clientPort != null ? clientPort : base.clientPort();
    int peer = peerPort != null ? peerPort : base.peerPort();
    List<String> memberFlags = flags != null ? flags : base.flags();
    // Once a member has started, the addresses are part of the cluster's configuration.
    boolean fixed = stored != null && hasData(directory);
    if (fixed
        && (count != base.founders() || client != base.clientPort() || peer != base.peerPort())) {
      throw new LaunchException(
          "%s holds a cluster of %s members at client port %s and peer port %s;"
                  .formatted(directory, base.founders(), base.clientPort(), base.peerPort())
              + " leave those options out, or choose another place with --data-dir");
    }
    require(count >= 1 && count <= 9, "--members must be 1 to 9, not " + count);
    int span = ClusterSettings.PORT_STEP * (count - 1);
    String noRoom = " leaves no room for " + count + " members below 65536";
    require(
        client >= 1 && client + span <= ClusterSettings.MAX_PORT,
        "--client-port " + client + noRoom);
    require(peer >= 1 && peer + span <= ClusterSettings.MAX_PORT, "--peer-port " + peer + noRoom);
    int gap = Math.abs(client - peer);
    require(
        gap % ClusterSettings.PORT_STEP != 0 || gap > span,
        "client ports from %s and peer ports from %s, in steps of 10, meet; choose others"
            .formatted(client, peer));
    for (String flag : memberFlags) {
      // A line break would add a line of the user's choice to the settings file.
      require(
          !flag.contains("\n") && !flag.contains("\r"),
          "a member's flag may not hold a line break: " + flag);
      require(
          !RESERVED_FLAG.matcher(flag).matches(),
          flag + " is set by balsa-cluster itself and cannot be given to each member");
    }
    return fixed
        ? new ClusterSettings(count, client, peer, base.highest(), base.removed(), memberFlags)
        : new ClusterSettings(count, client, peer, count, List.of(), memberFlags);
  }

  private static boolean hasData(Path directory) {
    try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory, "member-*")) {
      for (Path path : paths) {
        if (Files.isDirectory(path)) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new LaunchException("cannot list " + directory + "; see its permissions");
    }
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new UsageException(message);
    }
  }

  private static final class UsageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UsageException(String message) {
      super(message);
    }
  }
}
