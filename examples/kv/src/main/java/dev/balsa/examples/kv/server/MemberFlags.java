// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The flags that say who a member is, the same wherever one is made or started. */
public final class MemberFlags {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      defaultValue = "default",
      description = "this member's name, as in --initial-cluster (default: ${DEFAULT-VALUE})")
  private String name;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "where it keeps its data (default: NAME.balsa)")
  private Path dataDirectory;

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL",
      split = ",",
      description = "where other members find it (default: as in --initial-cluster)")
  private List<String> initialAdvertisePeerUrls;

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description =
          "the first members with their peer URLs, the same on each of them; of a cluster that"
              + " exists, its members and this one (default: this one alone)")
  private String initialCluster;

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "TOKEN",
      defaultValue = "etcd-cluster",
      description = "tells clusters apart that might meet on a network (default: ${DEFAULT-VALUE})")
  private String initialClusterToken;

  /** Its data directory, as given or by its name. */
  public Path dataDirectory() {
    Path literal = dataDirectory == null ? Path.of(name + ".balsa") : dataDirectory;
    String given = dataDirectory == null ? "" : dataDirectory.toString().strip();
    Path trimmed = Path.of(given.isEmpty() ? name.strip() + ".balsa" : given);
    // Earlier releases did not trim these flags, and a member must not abandon its data.
    return !literal.equals(trimmed) && hasLog(literal) ? literal : trimmed;
  }

  /** A member that replaces an etcd without --data-dir must not serve an empty store instead. */
  void checkEtcdDirectory(Consumer<String> warn) {
    if (dataDirectory != null && !dataDirectory.toString().isBlank()) {
      return;
    }
    Path etcd = Path.of(name.strip() + ".etcd").toAbsolutePath();
    // A directory that only etcd's user may read counts as data.
    if (!Files.isDirectory(etcd) || Files.notExists(etcd.resolve("member"))) {
      return;
    }
    if (isNew()) {
      throw wrong(
          etcd
              + " holds etcd's data, and this member would start empty beside it."
              + " To import the data, run 'etcdctl snapshot save FILE' against etcd, and then"
              + " 'balsa-kv snapshot restore FILE' here, with this member's name and cluster flags."
              + " To start without it, give --data-dir "
              + dataDirectory());
    }
    warn.accept("using " + dataDirectory() + ", not etcd's data in " + etcd);
  }

  static boolean hasLog(Path directory) {
    try {
      return Wal.isFormatted(WalConfig.of(directory));
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * As {@link #cluster}, but a member that has data takes its cluster from there: flags that could
   * not found one are dropped with a warning.
   */
  InitialCluster clusterToStart(List<String> defaultUrls, Consumer<String> warn) {
    try {
      InitialCluster cluster = cluster(defaultUrls);
      if (cluster.isAloneAtWildcard()) {
        warn.accept(
            "no other member could reach the peer URL "
                + String.join(", ", cluster.peerUrls().get(cluster.self()))
                + "; if 'etcdctl member list' still shows it, run"
                + " 'etcdctl member update ID --peer-urls=URL' with an address of this machine"
                + " before you add a second member");
      }
      return cluster;
    } catch (ParameterException e) {
      boolean isStated = initialCluster != null || initialAdvertisePeerUrls != null;
      if (!isStated || !hasLog(dataDirectory())) {
        throw e;
      }
      warn.accept("ignoring --initial-* flags, because the member has data: " + e.getMessage());
      if (initialCluster != null) {
        initialCluster = null;
      } else {
        initialAdvertisePeerUrls = null;
      }
      return clusterToStart(defaultUrls, repeated -> {});
    }
  }

  /** Whether somebody has said who the members are. */
  boolean isClusterStated() {
    return initialCluster != null;
  }

  /**
   * Who this member is, among whom.
   *
   * @param defaultUrls its peer URLs if nothing is said of them
   * @throws ParameterException if the flags contradict each other
   */
  public InitialCluster cluster(List<String> defaultUrls) {
    String name = this.name.strip();
    if (name.isEmpty()) {
      throw wrong("--name is empty");
    }
    if (initialAdvertisePeerUrls != null && initialAdvertisePeerUrls.isEmpty()) {
      throw wrong("--initial-advertise-peer-urls names no URL");
    }
    SortedMap<String, List<String>> cluster = new TreeMap<>(Comparator.naturalOrder());
    if (initialCluster == null) {
      List<String> own = initialAdvertisePeerUrls == null ? defaultUrls : initialAdvertisePeerUrls;
      List<String> urls = own.stream().map(Url::tidy).toList();
      urls.forEach(url -> checkPeerUrl("--initial-advertise-peer-urls", url));
      cluster.put(name, urls);
    }
    for (String member :
        initialCluster == null ? new String[0] : initialCluster.strip().split(",")) {
      if (member.isBlank()) {
        continue;
      }
      int at = member.indexOf('=');
      if (at <= 0) {
        throw wrong("--initial-cluster: '" + member + "' is not of the form NAME=URL");
      }
      String url = Url.tidy(member.substring(at + 1));
      checkPeerUrl("--initial-cluster", url);
      String each = member.substring(0, at).strip();
      cluster.computeIfAbsent(each, any -> new ArrayList<>()).add(url);
    }
    if (!cluster.containsKey(name)) {
      throw wrong(
          "--initial-cluster names "
              + String.join(", ", cluster.keySet())
              + ", but not this member, '"
              + name
              + "'; add it, or correct --name");
    }
    List<String> own = initialAdvertisePeerUrls;
    if (own != null && !PeerUrls.normalized(own).equals(PeerUrls.normalized(cluster.get(name)))) {
      throw wrong(
          "--initial-cluster has "
              + name
              + " at "
              + String.join(", ", cluster.get(name))
              + ", --initial-advertise-peer-urls at "
              + String.join(", ", own)
              + "; make them agree");
    }
    InitialCluster result = new InitialCluster(name, cluster, initialClusterToken);
    String problem = result.problem(initialCluster != null || own != null);
    if (problem != null && isNew()) {
      throw wrong(problem);
    }
    return result;
  }

  private void checkPeerUrl(String flag, String url) {
    try {
      Url.parse(url);
    } catch (IllegalArgumentException e) {
      throw wrong(flag + ": " + e.getMessage());
    }
  }

  /**
   * Whether the data directory is still to be made. Earlier versions took wildcards, which led to
   * other members of the same machine; and who a member is follows from its URLs for good.
   */
  private boolean isNew() {
    try {
      return !Wal.isFormatted(WalConfig.of(dataDirectory()));
    } catch (IOException e) {
      // Told with the remedy when it is opened.
      return false;
    }
  }

  private ParameterException wrong(String message) {
    return new ParameterException(command.commandLine(), message);
  }
}
