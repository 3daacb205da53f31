// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.engine.RecoveryReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --force-new-cluster}. The flag takes effect once: a marker file in the data
 * directory disarms it, and a start without the flag removes the marker. Otherwise a flag left in a
 * unit file would split this member off at every restart.
 */
@NullMarked
final class ForcedCluster {
  private static final Logger LOG = LoggerFactory.getLogger(KvMember.class);

  private final MemberConfig config;
  private final WalConfig log;
  private final Path marker;

  ForcedCluster(MemberConfig config, WalConfig log) {
    this.config = config;
    this.log = log;
    this.marker = config.dataDirectory().resolve("force-new-cluster");
  }

  /** Called before the log is opened. */
  void maybeForce() throws IOException, StartException {
    if (!config.options().forceNewCluster()) {
      return;
    }
    if (Files.exists(marker)) {
      LOG.warn(
          "--force-new-cluster is ignored, because the last start had it too; remove the flag. To"
              + " force a new cluster again, stop this member, delete {} and start it",
          marker);
    } else if (isEmpty()) {
      LOG.warn("--force-new-cluster is ignored, because {} holds no data", log.directory());
    } else {
      force();
    }
  }

  private boolean isEmpty() throws IOException {
    try {
      return !Wal.in(log).isFormatted();
    } catch (WalException e) {
      // Forcing finishes an interrupted recovery, and reports anything else.
      return false;
    }
  }

  private void force() throws IOException, StartException {
    OfflineRecovery recovery = OfflineRecovery.of(log);
    recovery.finishInterrupted();
    long id = recovery.inspect().memberId();
    InitialCluster cluster = config.cluster();
    for (Map.Entry<String, Long> first : cluster.ids().entrySet()) {
      if (first.getValue() == id && !first.getKey().equals(config.name())) {
        throw new StartException(
            "cannot force a new cluster from "
                + log.directory()
                + " (--data-dir): it belongs to member "
                + first.getKey()
                + "; give that --name, or this member's own directory");
      }
    }
    // The survivor's disk may be in another machine by now.
    List<String> urls = PeerUrls.normalized(cluster.peerUrls().get(config.name()));
    RecoveryReport report =
        urls.stream().allMatch(url -> PeerUrls.problemOf(url) == null)
            ? recovery.forceMembership(
                Members.none().and(id, PeerUrls.address(urls), PeerUrls.note(urls)))
            : recovery.forceMembership();
    record();
    LOG.warn(
        "--force-new-cluster: member {} is now the only member of the new cluster {}; the old files"
            + " are in {}. Remove the flag, and add other members with 'etcdctl member add'",
        config.name(),
        Long.toHexString(report.clusterId()),
        report.oldFiles());
    report.warnings().forEach(warning -> LOG.warn("--force-new-cluster: {}", warning));
  }

  /**
   * Notes whether this start had the flag. Also for a new directory: a member that joined with the
   * flag in its unit file must not leave at its first restart.
   */
  void record() throws IOException {
    if (config.options().forceNewCluster() == Files.exists(marker)) {
      return;
    }
    if (!Files.deleteIfExists(marker)) {
      log.fileSystem().create(marker).close();
    }
    log.fileSystem().syncDirectory(log.directory());
  }
}
