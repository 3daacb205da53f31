// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import com.sun.net.httpserver.HttpServer;
import dev.balsa.micrometer.BalsaMetrics;
import dev.balsa.micrometer.ObservedLog;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs one member of the ledger until it is terminated. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@CommandLine.Command(name = "ledger member", sortOptions = false)
public final class LedgerMember implements Callable<Integer> {
  /**
   * The WAL's segment size, {@code snapshotEveryBytes} and {@code trailingBytes}. A restart reads
   * the whole log, and a flush is cheap, so the log is kept small.
   */
  public static final int LOG_BYTES = 1 << 20;

  @Option(names = "--id", required = true, description = "This member's id.")
  long id;

  @Option(names = "--data", required = true, description = "Its data directory.")
  Path data;

  @Option(names = "--http", required = true, description = "Its HTTP port, on loopback.")
  int http;

  @Option(
      names = "--interest-millis",
      description = "Length of an interest period. Default: ${DEFAULT-VALUE}.")
  int interestMillis = 60_000;

  @Option(
      names = "--log-entries",
      description =
          "Entries between log compactions, and kept after one; at most 1 MiB each. Default: ${DEFAULT-VALUE}.")
  int logEntries = 10_000;

  @Option(
      names = "--join-as",
      paramLabel = "HOST:PORT",
      description =
          "For a member that is no founder: its loopback address for its peers. Admit it with PUT /members/ID.")
  @Nullable String joinAs;

  @Option(names = "--help", usageHelp = true, description = "Print this help.")
  boolean help;

  @Parameters(
      arity = "1..*",
      paramLabel = "ID=HOST:PORT",
      description = "Every founding member's loopback address for its peers.")
  String[] peers;

  private LedgerMember() {}

  /** Exits with 2 for bad arguments, with 5 if the peers refuse its directory, or else with 1. */
  public static void main(String[] args) {
    System.setProperty("sun.net.httpserver.nodelay", "true");
    // These bound the server's queue, and the time for which a slow client holds a thread.
    System.setProperty("jdk.httpserver.maxConnections", "1000");
    System.setProperty("sun.net.httpserver.maxReqTime", "30");
    System.exit(
        new CommandLine(new LedgerMember())
            .setExecutionExceptionHandler((e, command, parsed) -> report(e))
            .execute(args));
  }

  @Override
  public Integer call() throws IOException {
    Members members = Members.of(peers);
    Map<Long, String> founders = members.addresses();
    String address = joinAs == null ? founders.getOrDefault(id, "") : joinAs;
    require(
        !address.isEmpty(),
        "--id " + id + " is not among " + founders + "; a further member needs --join-as");
    require(
        joinAs == null || !founders.containsKey(id),
        "--id " + id + " is among the founders " + founders + "; omit --join-as, or use a new id");
    require(http >= 1 && http <= 65_535, "--http must be 1 to 65535, but is " + http);
    require(interestMillis >= 1, "--interest-millis must be at least 1, but is " + interestMillis);
    require(logEntries >= 1, "--log-entries must be at least 1, but is " + logEntries);
    require(!Files.isRegularFile(data), "--data must be a directory, but " + data + " is a file");
    HttpServer server = bindHttp();
    // By default RocksDB unpacks its library to a new temporary file, which a crash leaves behind.
    NativeLibraryLoader.getInstance()
        .loadLibrary(Files.createDirectories(data).toAbsolutePath().toString());

    NettyTransport transport = NettyTransport.builder().bind(address).build();
    ObservedLog log =
        new ObservedLog(Wal.in(WalConfig.of(data.resolve("log")).withSegmentBytes(LOG_BYTES)));
    RaftHostBuilder builder =
        RaftHost.builder()
            .self(id)
            .storage(log)
            .machineDirectory(data.resolve("shards"))
            .transport(transport)
            .preset()
            .options(
                o ->
                    o.snapshotEvery(logEntries)
                        .trailingEntries(logEntries)
                        .snapshotEveryBytes(LOG_BYTES)
                        .trailingBytes(LOG_BYTES));
    if (joinAs == null) {
      builder.bootstrap(members, "ledger");
    } else {
      builder.join(founders.values().toArray(String[]::new));
    }
    try (Ledger ledger =
        MigratingLedger.start(
            builder, founders.keySet(), "localhost:" + http, Duration.ofMillis(interestMillis))) {
      Runtime.getRuntime().addShutdownHook(new Thread(ledger::close));
      PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
      metrics(ledger, transport).wal(log).build().bindTo(registry);
      server.createContext("/", new HttpApi(ledger, registry));
      server.setExecutor(Executors.newFixedThreadPool(32));
      server.start();
      System.out.println("member " + id + " serves HTTP on port " + http);
      ledger.terminated().join();
    }
    return 0;
  }

  /** The alerts for lost, blocked and stopped shards need {@code shards}. */
  static BalsaMetrics.Builder metrics(Ledger ledger, NettyTransport transport) {
    return BalsaMetrics.of(ledger.host).transport(transport).shards(ledger.shards).perGroup(true);
  }

  private HttpServer bindHttp() throws IOException {
    try {
      return HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), http), 0);
    } catch (BindException e) {
      throw new IOException(
          "cannot listen on port " + http + " (" + e.getMessage() + "); choose another --http", e);
    }
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  private static int report(Exception failure) {
    // A FileSystemException's message may be only a path.
    System.err.println(
        "ledger: " + (failure instanceof FileSystemException ? failure : failure.getMessage()));
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof PeerRefusalException) {
        return 5; // a supervisor must not restart this member
      }
    }
    return failure instanceof IllegalArgumentException ? 2 : 1;
  }
}
