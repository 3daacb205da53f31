// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.spring.PropertyException.naming;
import static dev.balsa.spring.PropertyException.namingOption;
import static dev.balsa.spring.PropertyException.require;

import dev.balsa.micrometer.ObservedLog;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.NestedExceptionUtils;

/** Checks the host's properties, and starts it. */
@NullMarked
final class HostFactory {
  private static final String IMPORT = "balsa.import-from";

  final NettyTransport transport;
  final ObservedLog log;
  final @Nullable PortTls tls;
  final @Nullable Pod pod;
  private final Path directory;
  private final BalsaProperties properties;
  private final RaftHostBuilder host = RaftHost.builder();
  private final String bindProperty;
  private final List<String> seeds;
  private final Members founders;

  HostFactory(
      BalsaProperties properties, Supplier<SslBundles> bundles, List<BalsaCustomizer> customizers) {
    this.properties = properties;
    Pod self = Pod.of(properties);
    pod = self;
    Long id = self == null ? properties.id() : Long.valueOf(self.id());
    if (id == null || id < 1) {
      throw new PropertyException(
          "balsa.id", "must be 1 or more, but is " + Objects.toString(id, "not set"));
    }
    String dataDir = properties.dataDir();
    if (dataDir == null) {
      throw new PropertyException(
          "balsa.data-dir", "is not set; name a directory that survives restarts");
    }
    // A properties file keeps these, and the member would start empty below the working directory.
    require(
        "\"'~".indexOf(dataDir.charAt(0)) < 0,
        "balsa.data-dir",
        dataDir + " starts with a quote or ~; write the plain path");
    directory =
        naming(
            "balsa.data-dir",
            () ->
                Files.isDirectory(Path.of(dataDir))
                    ? Path.of(dataDir)
                    : Files.createDirectories(Path.of(dataDir)));
    WalConfig wal =
        namingOption(
            "balsa.wal",
            properties.wal(),
            () -> properties.wal().toConfig(directory.resolve("wal")));
    log = new ObservedLog(Wal.in(wal));
    founders =
        self == null ? founders(properties, id) : naming("balsa.pods.address", self::founders);
    String addressProperty = self == null ? "balsa.members" : "balsa.pods.address";

    BalsaProperties.Peer peer = properties.peer();
    String bundle = peer.sslBundle();
    tls =
        bundle == null
            ? null
            : naming("balsa.peer.ssl-bundle", () -> PortTls.load(bundles.get(), bundle));
    bindProperty = peer.bind() == null ? addressProperty : "balsa.peer.bind";
    NettyTransport.Builder network =
        network(peer, self == null ? founders.addresses().get(id) : self.address());
    customizers.forEach(customizer -> customizer.transport(network));
    transport = PropertyException.namingPort(bindProperty, "balsa.peer", network::build);
    founders.addresses().values().forEach(address -> requireDialable(addressProperty, address));
    properties.join().forEach(address -> requireDialable("balsa.join", address));
    String token = Objects.toString(properties.clusterToken(), "");
    boolean isRestoring = properties.restoreFrom() != null;
    seeds =
        self == null
            ? properties.join()
            : naming(
                "balsa.data-dir", () -> self.seeds(transport, log, directory, token, isRestoring));

    // With a majority, emptied pods could found a second cluster while the others are down.
    host.self(id)
        .transport(transport)
        .storage(log)
        .machineDirectory(directory.resolve("machines"))
        .requireAllFounders(properties.requireAllFounders() || self != null)
        .options(options(properties));
    naming("balsa.join-timeout", () -> host.joinTimeout(properties.joinTimeout()));
    if (seeds.isEmpty()) {
      host.bootstrap(founders, token);
    } else {
      host.join(seeds.toArray(String[]::new));
    }
    customizers.forEach(customizer -> customizer.host(host));
  }

  private static Members founders(BalsaProperties properties, long id) {
    require(
        !properties.members().isEmpty() || !properties.join().isEmpty(),
        "balsa.members",
        "set either this, as in 1=host:port,2=host:port, or balsa.join");
    require(
        properties.members().isEmpty() || properties.join().isEmpty(),
        "balsa.members",
        "must be empty if balsa.join is set; to override a configuration file, pass --balsa.members=");
    Members founders =
        naming("balsa.members", () -> Members.of(properties.members().toArray(String[]::new)));
    require(
        properties.members().isEmpty() || founders.addresses().containsKey(id),
        "balsa.id",
        id
            + " is not in balsa.members "
            + properties.members()
            + "; a later member uses balsa.join");
    return founders;
  }

  private static NodeOptions options(BalsaProperties properties) {
    NodeOptions options =
        namingOption(
            "balsa.node",
            properties.node(),
            () -> properties.node().toOptions(properties.preset()));
    require(
        options.electionTicks() >= 2L * options.heartbeatTicks(),
        "balsa.node.election-ticks",
        "must be at least twice balsa.node.heartbeat-ticks ("
            + options.heartbeatTicks()
            + "), but is "
            + options.electionTicks());
    return options;
  }

  private NettyTransport.Builder network(BalsaProperties.Peer peer, @Nullable String ownAddress) {
    String bind = peer.bind() == null ? ownAddress : peer.bind();
    if (bind == null) {
      throw new PropertyException(
          "balsa.peer.bind", "is not set; with balsa.join, name the host:port to listen on");
    }
    NettyTransport.Builder network = NettyTransport.builder().bind(bind);
    PortTls bundle = tls;
    if (bundle != null) {
      require(
          !peer.plaintext(),
          "balsa.peer.plaintext",
          "contradicts balsa.peer.ssl-bundle; remove one");
      network.tls(
          naming("balsa.peer.ssl-bundle", () -> bundle.forPeers(directory.resolve("peer-ca.pem"))));
    } else if (peer.plaintext()) {
      network.plaintext();
    }
    return namingOption("balsa.peer", peer, () -> network.options(peer::limit));
  }

  private void requireDialable(String property, String address) {
    String problem = transport.problemOf(address);
    require(problem == null, property, "'" + address + "': " + problem);
  }

  /** A member that joins gets its state from the cluster. */
  void restoreIfAsked(boolean isSharded) {
    String source = properties.restoreFrom();
    if (source != null && seeds.isEmpty()) {
      String token = Objects.toString(properties.clusterToken(), "");
      new StartupRestore(
              source,
              token,
              directory,
              isSharded,
              naming("balsa.restore", () -> properties.restore().toOptions()))
          .run(host, log);
    }
  }

  /** Refuses a wrong balsa.import-from before the log is created. */
  void checkImport(boolean isSharded) throws IOException {
    String source = properties.importFrom();
    if (source == null) {
      return;
    }
    require(
        !isSharded,
        IMPORT,
        "needs a GroupService; import the file as one group, then call Shards.adopt");
    require(properties.restoreFrom() == null, IMPORT, "contradicts balsa.restore-from; remove one");
    if (seeds.isEmpty() && !log.isFormatted()) {
      require(
          founders.addresses().size() == 1,
          IMPORT,
          "needs exactly 1 founder, not %s; name this member alone, and let the others join"
              .formatted(founders.addresses().size()));
      require(
          Files.isRegularFile(Path.of(source)),
          IMPORT,
          Path.of(source).toAbsolutePath() + " is not a file");
    }
  }

  /** Starts the only group. A member that joins gets the imported state from the cluster. */
  <R> RaftNode<R> startGroup(RaftHost started, StateMachine<R> machine) throws IOException {
    String source = properties.importFrom();
    return source == null || !seeds.isEmpty()
        ? started.group(1, machine)
        : started.groupFromState(1, machine, founders, Path.of(source));
  }

  RaftHost start() throws IOException {
    try {
      return host.start();
    } catch (InvalidOptionException e) {
      throw new PropertyException(propertiesOf(e.option()), e);
    } catch (IllegalArgumentException e) {
      throw new PropertyException("balsa", e);
    } catch (IOException e) {
      if (NestedExceptionUtils.getMostSpecificCause(e) instanceof BindException) {
        throw new PropertyException(bindProperty, e);
      }
      throw new IOException(
          "cannot start with balsa.data-dir="
              + directory
              + (properties.join().isEmpty() ? "" : " and balsa.join=" + properties.join())
              + ": "
              + e.getMessage(),
          e);
    }
  }

  /** The properties behind the checks that the library makes only at the start. */
  private static String propertiesOf(String option) {
    return switch (option) {
      case "self" -> "balsa.id or balsa.data-dir";
      case "segmentBytes" -> "balsa.wal.segment-bytes";
      case "maxCommandBytes" -> "balsa.node.max-command-bytes or balsa.peer.max-frame-bytes";
      case "maxBytesPerAppend" -> "balsa.peer.max-frame-bytes";
      case "bootstrap" -> "balsa.members";
      default -> "balsa";
    };
  }
}
