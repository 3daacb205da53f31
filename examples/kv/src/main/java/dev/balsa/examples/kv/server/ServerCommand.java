// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.grpc.MaintenanceService;
import dev.balsa.examples.kv.settings.GoDuration;
import dev.balsa.examples.kv.settings.OptionFlags;
import dev.balsa.examples.kv.settings.ServerOptions;
import dev.balsa.examples.kv.settings.WalDirectory;
import dev.balsa.examples.kv.tls.TlsConfig;
import dev.balsa.examples.kv.tls.TlsFlags;
import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.wal.WalConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The command line of a member: etcd's flags, each also read from the environment ({@code
 * --data-dir} from {@code ETCD_DATA_DIR}).
 */
@Command(
    name = "balsa-kv",
    sortOptions = false,
    abbreviateSynopsis = true,
    usageHelpWidth = 100,
    versionProvider = ServerCommand.Version.class,
    header = "Runs one member of a replicated key-value cluster that speaks etcd's v3 API.",
    footer = {
      "",
      "Each flag may also be given in the environment: --data-dir as ETCD_DATA_DIR. A flag on the"
          + " command line comes first. Another flag or variable of etcd is logged and ignored;"
          + " if that would affect security, durability or which data is used,"
          + " the member does not start.",
      "",
      "A single member:      balsa-kv",
      "One of three members: balsa-kv --name a --listen-peer-urls http://127.0.0.1:2380 \\",
      "      --initial-cluster a=http://127.0.0.1:2380,b=http://127.0.0.1:2381,c=http://127.0.0.1:2382",
      "",
      "SIGTERM hands leadership over, closes the member and ends with 0. Otherwise the exit status is",
      "1 if it failed, 2 for wrong flags, 3 if it ran out of memory, 4 if it was removed from the",
      "cluster, 5 if its data is corrupt or lost and it cannot repair that; it prints the remedy.",
      "",
      "balsa-kv snapshot restore makes the data directory of a new cluster's member of a backup.",
      "balsa-kv set-peer-urls changes the peer URLs of all members at once, while they are stopped.",
      "balsa-kv feature-level shows the cluster's feature level, and raises it after an upgrade."
    })
public final class ServerCommand implements Callable<MemberConfig> {
  /** Where a member listens for others, and is found, if nothing is said of it. */
  public static final String DEFAULT_PEER_URL = "http://localhost:2380";

  private static final long MAX_DEFAULT_QUOTA_BYTES = 2L << 30;
  private static final String DEFAULT_WATCH_PROGRESS = "1m";
  private static final long DEFAULT_SNAPSHOT_COUNT = 100_000;
  private static final long MAX_ELECTION_MILLIS = 50_000;
  private static final Duration MAX_INTERVAL = Duration.ofDays(365);

  private final List<String> warnings = new ArrayList<>();

  @Spec private CommandSpec spec;

  @Mixin private MemberFlags member;

  @Option(
      names = "--config-file",
      paramLabel = "FILE",
      description = "etcd's YAML configuration file; replaces all other flags and variables")
  private String configFile;

  @Mixin private UrlFlags urls;
  @Mixin private TlsFlags tls;
  @Mixin private AuthFlags auth;

  @Option(
      names = "--initial-cluster-state",
      paramLabel = "STATE",
      defaultValue = "new",
      description =
          "'new' to found a cluster; 'existing' to join one that has been told of this member by"
              + " 'etcdctl member add' (default: new)")
  private String initialClusterState;

  @Option(
      names = "--heartbeat-interval",
      paramLabel = "MS",
      defaultValue = "100",
      description = "between a leader's heartbeats, in milliseconds (default: ${DEFAULT-VALUE})")
  private long heartbeatMillis;

  @Option(
      names = "--election-timeout",
      paramLabel = "MS",
      defaultValue = "1000",
      description =
          "how long to wait for a leader before an election, in milliseconds; at least 5 heartbeats"
              + " (default: ${DEFAULT-VALUE})")
  private long electionMillis;

  @Option(
      names = "--snapshot-count",
      paramLabel = "N",
      defaultValue = "100000",
      description =
          "take a snapshot after so many entries, or more if it is large (default: ${DEFAULT-VALUE})")
  private long snapshotCount;

  @Option(
      names = "--snapshot-mib",
      paramLabel = "MIB",
      description =
          "also take a snapshot after so many MiB of entries, or half the size of the last one if that is more (default: ${DEFAULT-VALUE})")
  private long snapshotMib = NodeOptions.DEFAULTS.snapshotEveryBytes() >> 20;

  @Option(
      names = {"--snapshot-catchup-entries", "--experimental-snapshot-catchup-entries"},
      paramLabel = "N",
      description =
          "how many entries below a snapshot stay in the log; a member that lags further receives"
              + " the snapshot (default: ${DEFAULT-VALUE})")
  private long catchupEntries = NodeOptions.DEFAULTS.trailingEntries();

  @Option(
      names = "--wal-segment-mib",
      paramLabel = "MIB",
      description =
          "how large each file of the log is, from 1 to 1024 MiB; even an empty member keeps three"
              + " (default: ${DEFAULT-VALUE})")
  private long segmentMib = WalConfig.DEFAULT_SEGMENT_BYTES >> 20;

  @Option(
      names = "--quota-backend-bytes",
      paramLabel = "BYTES",
      defaultValue = "0",
      description =
          "how large the store may grow before it takes no more puts; 0 for 2 GiB, or a third of the"
              + " heap if that is less; negative for all that fits (default: ${DEFAULT-VALUE})")
  private long quotaBytes;

  @Option(
      names = "--auto-compaction-mode",
      paramLabel = "MODE",
      defaultValue = "periodic",
      description =
          "'periodic' keeps the past for a time, 'revision' for a number of revisions (default:"
              + " ${DEFAULT-VALUE})")
  private String autoCompactionMode;

  @Option(
      names = "--auto-compaction-retention",
      paramLabel = "LENGTH",
      defaultValue = "0",
      description =
          "for how long: hours, or a duration such as 1h30m; or for how many revisions; 0 for ever,"
              + " until a client compacts (default: ${DEFAULT-VALUE})")
  private String autoCompactionRetention;

  @Option(
      names = {"--experimental-watch-progress-notify-interval", "--watch-progress-notify-interval"},
      paramLabel = "DURATION",
      // After a member's death a watch goes on elsewhere from what it was told last. Kubernetes
      // compacts each five minutes.
      defaultValue = DEFAULT_WATCH_PROGRESS,
      description =
          "how long a watch that asks for it hears nothing before it is told of progress; at least"
              + " 100ms, and shorter than what compactions leave of the past (default:"
              + " ${DEFAULT-VALUE})")
  private String watchProgress;

  @Option(
      names = {"--experimental-corrupt-check-time", "--corrupt-check-time"},
      paramLabel = "DURATION",
      defaultValue = "10s",
      description =
          "how often members compare their states, if something was written; one that differs from"
              + " a majority stops; at least 100ms, or 0 for never (default: ${DEFAULT-VALUE})")
  private String corruptionCheck;

  @Option(
      names = "--auth-token-ttl",
      paramLabel = "SECONDS",
      defaultValue = "0",
      description =
          "how long the token is good that a client gets for a user's password; 0 for as long as the"
              + " password is (default: ${DEFAULT-VALUE})")
  private long tokenSeconds;

  @Mixin private OptionFlags optionFlags;

  @Option(
      names = "--log-outputs",
      paramLabel = "TARGETS",
      split = ",",
      defaultValue = "stderr",
      description = "stderr, stdout or files to append to (default: ${DEFAULT-VALUE})")
  private List<String> logOutputs;

  @Option(
      names = "--log-level",
      paramLabel = "LEVEL",
      defaultValue = "info",
      description = "debug, info, warn, error, panic or fatal (default: ${DEFAULT-VALUE})")
  private String logLevel;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this and exit")
  private boolean isHelpWanted;

  @Option(names = "--version", versionHelp = true, description = "print the version and exit")
  private boolean isVersionWanted;

  /** A parser for this command; flags that are not given are looked up in {@code environment}. */
  public static CommandLine parser(Function<String, String> environment) {
    return new MemberParser(new ServerCommand(), environment);
  }

  /** Looks flags that are not given up in this environment. */
  public static IDefaultValueProvider environment(Function<String, String> environment) {
    return LiteralParser.defaults(environment);
  }

  /** Where to log. */
  public List<String> logOutputs() {
    return logOutputs;
  }

  /** How much to log. */
  public String logLevel() {
    String level = logLevel.toLowerCase(Locale.ROOT);
    return switch (level) {
      case "dpanic" -> "panic";
      case "warning" -> "warn";
      default -> level;
    };
  }

  /** Checks the flags against each other and makes a configuration of them. */
  @Override
  public MemberConfig call() {
    warnings.clear();
    try {
      return configuration();
    } catch (ParameterException | IllegalArgumentException e) {
      ParameterException error = wrong(e.getMessage());
      throw spec.commandLine() instanceof LiteralParser parser
          ? parser.namingVariables(error)
          : error;
    }
  }

  /** Before a member's first start, removes an empty {@code --wal-dir} from its data directory. */
  public void prepareDataDirectory() {
    if (spec.commandLine() instanceof MemberParser parser) {
      parser
          .walDirectory()
          .filter(wal -> !MemberFlags.hasLog(member.dataDirectory()))
          .ifPresent(WalDirectory::removeIfEmpty);
    }
  }

  /** What to log about the settings, and the variables among these, that have no effect. */
  public List<String> warnings(Map<String, String> variables) {
    List<String> warnings = new ArrayList<>(this.warnings);
    if (Boolean.FALSE.equals(spec.findOption("--peer-client-cert-auth").getValue())
        && spec.findOption("--peer-cert-file").getValue() != null) {
      warnings.add(
          "--peer-client-cert-auth=false is ignored: with TLS, members need a certificate");
    }
    if (spec.commandLine() instanceof MemberParser parser) {
      warnings.addAll(parser.warnings(variables));
    }
    return warnings;
  }

  private MemberConfig configuration() {
    checkNumbers();
    checkOneOf(
        "--log-level", logLevel(), List.of("debug", "info", "warn", "error", "panic", "fatal"));
    checkOneOf("--initial-cluster-state", initialClusterState, List.of("new", "existing"));
    urls.check();
    TlsConfig certificates = urls.checkTls(tls, warnings::add);
    ServerOptions options =
        optionFlags.check(
            urls.listenClientHttpUrls,
            urls.listenPeerUrls.stream().skip(1).toList(),
            warnings::add);
    Duration progress =
        GoDuration.interval("--watch-progress-notify-interval", watchProgress, warnings::add);
    InitialCluster cluster = member.clusterToStart(List.of(urls.ownPeerUrl()), warnings::add);
    urls.checkCluster(cluster, MemberFlags.hasLog(member.dataDirectory()), warnings::add);
    member.checkEtcdDirectory(warnings::add);
    return new MemberConfig(
        cluster,
        member.dataDirectory(),
        urls.listenClientUrls,
        urls.advertised(),
        urls.listenPeerUrls.get(0),
        urls.listenMetricsUrls,
        certificates,
        initialClusterState.equals("existing"),
        member.isClusterStated(),
        Duration.ofMillis(heartbeatMillis),
        Duration.ofMillis(electionMillis),
        snapshotCount == 0 ? DEFAULT_SNAPSHOT_COUNT : snapshotCount,
        (int) segmentMib << 20,
        quota(),
        progress.isZero() ? GoDuration.parse(DEFAULT_WATCH_PROGRESS) : progress,
        autoCompaction(),
        optionFlags.corruptionCheck(
            GoDuration.interval("--corrupt-check-time", corruptionCheck, warnings::add),
            options.gates(),
            warnings::add),
        Duration.ofSeconds(tokenSeconds),
        snapshotMib << 20,
        catchupEntries,
        auth.check(),
        options);
  }

  private AutoCompaction autoCompaction() {
    checkOneOf("--auto-compaction-mode", autoCompactionMode, List.of("periodic", "revision"));
    try {
      return AutoCompaction.parse(autoCompactionMode, autoCompactionRetention);
    } catch (IllegalArgumentException e) {
      throw wrong("--auto-compaction-retention: " + e.getMessage());
    }
  }

  private void checkNumbers() {
    if (heartbeatMillis < 1 || heartbeatMillis > 10_000) {
      throw wrong("--heartbeat-interval is from 1 to 10000 ms, not " + heartbeatMillis);
    }
    long maxElectionMillis = Math.max(MAX_ELECTION_MILLIS, 100 * heartbeatMillis);
    if (electionMillis < 5 * heartbeatMillis || electionMillis > maxElectionMillis) {
      throw wrong(
          "--election-timeout %d is not from 5 times --heartbeat-interval %d to %d ms"
              .formatted(electionMillis, heartbeatMillis, maxElectionMillis));
    }
    if (snapshotCount < 0) {
      throw wrong("--snapshot-count is 0 or more, not " + snapshotCount);
    }
    if (snapshotMib < 1 || snapshotMib > 1 << 20) {
      throw wrong("--snapshot-mib is from 1 to 1048576, not " + snapshotMib);
    }
    if (catchupEntries < 0) {
      throw wrong("--snapshot-catchup-entries is 0 or more, not " + catchupEntries);
    }
    if (segmentMib < 1 || segmentMib > 1024) {
      throw wrong("--wal-segment-mib is from 1 to 1024, not " + segmentMib);
    }
    if (tokenSeconds < 0 || tokenSeconds > MAX_INTERVAL.toSeconds()) {
      throw wrong("--auth-token-ttl is from 0 to " + MAX_INTERVAL.toSeconds() + " s, a year");
    }
  }

  private void checkOneOf(String flag, String value, List<String> allowed) {
    if (!allowed.contains(value)) {
      throw wrong(flag + " is one of " + String.join(", ", allowed) + ", not '" + value + "'");
    }
  }

  private long quota() {
    if (quotaBytes != 0) {
      // Negative means no quota in etcd. The member lowers this one to what its heap holds.
      return quotaBytes < 0 ? Long.MAX_VALUE : quotaBytes;
    }
    // A member that gets a snapshot has its old state beside the new one for a while.
    return defaultQuotaBytes(Runtime.getRuntime().maxMemory());
  }

  /** The quota of a member that has this heap and no {@code --quota-backend-bytes}. */
  public static long defaultQuotaBytes(long maxHeapBytes) {
    return Math.min(MAX_DEFAULT_QUOTA_BYTES, maxHeapBytes / 3);
  }

  private ParameterException wrong(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  /** Prints the versions of this project and of the API. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {
        "balsa-kv " + BalsaRelease.CURRENT, "API version: " + MaintenanceService.API_VERSION
      };
    }
  }
}
