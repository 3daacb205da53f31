// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.examples.kv.server.membership.Survey;
import dev.balsa.examples.kv.server.request.Replay;
import dev.balsa.examples.kv.settings.Volume;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Opens a member's log, or makes it: decides which member of which cluster an empty directory
 * becomes, and whether a full one is this member's.
 */
final class DataDirectory {
  private static final int ATTEMPTS = 20;
  private static final long PAUSE_MILLIS = 500;

  private final MemberConfig config;
  private final Survey survey;
  private final WalConfig log;
  private boolean lacksEntries;
  private Replay replay = Replay.NONE;

  DataDirectory(MemberConfig config, Survey survey) {
    this.config = config;
    this.survey = survey;
    this.log = logOf(config);
  }

  private static WalConfig logOf(MemberConfig config) {
    return WalConfig.of(config.dataDirectory())
        .withSegmentBytes(config.segmentBytes())
        .withRepair(config.options().autoRepair());
  }

  /**
   * Records in a stopped member's directory that it must never be used again, so that no restart
   * serves its data. Returns whether a start with repair replaces it.
   */
  static boolean condemn(MemberConfig config, String finding) throws IOException {
    try (Wal wal = Wal.open(logOf(config))) {
      wal.store(wal.directoryState().refused(HandshakeRefusal.OLDER_COPY, finding));
      Map<Long, Membership> groups = Map.of(KvMember.GROUP, lastMembership(wal));
      return DirectoryState.obstacleToRepair(wal.identity().member().id(), groups) == null;
    }
  }

  static Membership lastMembership(Wal wal) throws IOException {
    if (!wal.storedGroups().contains(KvMember.GROUP)) {
      return Membership.NONE;
    }
    RecoveredLog stored = wal.recover(KvMember.GROUP);
    Membership last = stored.snapshot().membership();
    for (Entry entry : stored.configurations()) {
      if (entry.index() > last.id().index()) {
        last = MembershipCodec.decode(entry.id(), entry.data());
      }
    }
    return last;
  }

  /** Whether the log, as it was opened, may lack entries that this member had applied before. */
  boolean lacksEntries() {
    return lacksEntries;
  }

  /** What the log held when it was opened; nothing if it {@link #lacksEntries}. */
  Replay replay() {
    return replay;
  }

  private static boolean lacksEntries(Wal wal) throws IOException {
    Membership last = lastMembership(wal);
    if (last.members().isEmpty()
        || wal.directoryState().refusal() != null
        || wal.recover(KvMember.GROUP).lastIndex() == 0
        || !wal.corruptEntries(KvMember.GROUP).isEmpty()) {
      return true;
    }
    // The entry that binds a replacement comes after all that its predecessor had applied.
    Member self = last.member(wal.identity().member().id());
    return wal.directoryState().isReplacement()
        && (self == null
            || !self.memberId().equals(wal.identity().member())
            || (self.autoPromote() && !last.isVoter(self.id())));
  }

  Wal open() throws StartException {
    Path directory = config.dataDirectory();
    try {
      if (Files.exists(directory.resolve("member/snap/db")) && !MemberFlags.hasLog(directory)) {
        throw new IOException(
            "it holds etcd's data; save a snapshot with 'etcdctl snapshot save', and restore that into another directory with 'balsa-kv snapshot restore'");
      }
      if (Files.exists(directory.resolve(Volume.RESTORING))) {
        throw new IOException(
            "a restore into it has not finished; run 'balsa-kv snapshot restore' again");
      }
      ForcedCluster forced = new ForcedCluster(config, log);
      forced.maybeForce();
      Wal wal = openOrFormat(directory);
      try {
        forced.record();
        if (config.options().revisionBump() > 0 && ForcedRevision.isDue(wal)) {
          wal.close();
          ForcedRevision.raise(log, config.options().revisionBump());
          wal = Wal.open(log);
        }
        lacksEntries = lacksEntries(wal);
        replay = lacksEntries ? Replay.NONE : Replay.of(wal, KvMember.GROUP);
      } catch (IOException e) {
        wal.close();
        throw e;
      }
      return wal;
    } catch (IOException e) {
      throw new StartException(
          "cannot use the data directory " + directory + " (--data-dir): " + reasonOf(e), e);
    }
  }

  private Wal openOrFormat(Path directory) throws IOException, StartException {
    if (Wal.in(log).isFormatted()) {
      return openOwn(directory);
    }
    if (config.isJoining()) {
      Introduction cluster = awaitInvitation();
      long id = new Survey.Findings(cluster, 0, 0).idAt(config.cluster().address());
      return Wal.openOrFormat(log, cluster.clusterId(), id, new SecureRandom());
    }
    Survey.Findings others = survey.ask(config.cluster().otherAddresses());
    // Only its running members know the id of a restored cluster.
    long clusterId =
        isDescribed(others) ? others.agreed().clusterId() : config.cluster().clusterId();
    return Wal.openOrFormat(log, clusterId, ownId(others), new SecureRandom());
  }

  private boolean isDescribed(Survey.Findings others) {
    return others.agreed() != null && config.cluster().describes(others.agreed().clusterId());
  }

  // ---------------------------------------------------------------- a full directory

  private Wal openOwn(Path directory) throws IOException, StartException {
    Wal wal = openOrReplace();
    // After an offline recovery the flags may well describe the former cluster.
    boolean isRecovered = wal.formerClusterIds().stream().anyMatch(config.cluster()::describes);
    String problem =
        config.isClusterStated() && !config.isJoining() && !isRecovered
            ? foreign(wal.identity())
            : null;
    if (problem == null) {
      problem = ofAnotherMember(wal);
    }
    if (problem == null) {
      return wal;
    }
    wal.close();
    throw new StartException(
        "cannot use the data directory " + directory + " (--data-dir): " + problem);
  }

  private Wal openOrReplace() throws IOException {
    try {
      return (Wal) Wal.in(log).open();
    } catch (WalException e) {
      if (!(e.getCause() instanceof StateLostException lost) || lost.member() != null) {
        throw e;
      }
      // No intact file names the member, but a running cluster knows who belongs at this address.
      Survey.Findings others = survey.ask(config.cluster().otherAddresses());
      long id = others.idAt(config.cluster().address());
      if (id == 0 || (!config.isJoining() && !isDescribed(others))) {
        throw e;
      }
      return Wal.openOrReplace(log, others.agreed().clusterId(), id);
    }
  }

  /**
   * A copy of another member's directory would run as that member, and the two would replace each
   * other. Addresses may have changed while this one was down, so the cluster has the last word.
   */
  private String ofAnotherMember(Wal wal) throws IOException {
    long id = wal.identity().member().id();
    String address = config.cluster().address();
    Membership last = lastMembership(wal);
    if (last.members().stream()
        .noneMatch(
            each -> each.id() != id && PeerUrls.isSameAddress(Members.addressOf(each), address))) {
      return null;
    }
    Survey.Findings others = survey.ask(last.members().stream().map(Members::addressOf).toList());
    long expected = others.idAt(address);
    if (expected == 0 || expected == id || !others.agreed().addresses().containsKey(id)) {
      return null;
    }
    return "it belongs to the member at "
        + others.agreed().addresses().get(id)
        + "; point each member to its own directory";
  }

  /**
   * Why a directory with this identity cannot be this member's, or null. The {@code --initial-*}
   * flags may be outdated, so another cluster id alone is no reason. It is one if the cluster that
   * they describe is running and expects this member: its clients would get another's data.
   */
  private String foreign(LogIdentity identity) {
    if (!config.cluster().describes(identity.clusterId())) {
      Survey.Findings others = survey.ask(config.cluster().otherAddresses());
      if (others.idAt(config.cluster().address()) == 0 || !isDescribed(others)) {
        return null;
      }
      return "it belongs to cluster "
          + Long.toHexString(identity.clusterId())
          + ", and the flags describe cluster "
          + Long.toHexString(others.agreed().clusterId())
          + ", which is running and has a member at this address; point this member to its own"
          + " directory, or remove --initial-cluster";
    }
    long id = identity.member().id();
    for (Map.Entry<String, Long> first : config.cluster().ids().entrySet()) {
      if (first.getValue() == id && !first.getKey().equals(config.name())) {
        return "it belongs to member "
            + first.getKey()
            + "; point each member to its own directory";
      }
    }
    return null;
  }

  // ---------------------------------------------------------------- an empty directory

  /** What the members say of a cluster that names this one. */
  private Introduction awaitInvitation() throws StartException {
    for (int attempt = 1; ; attempt++) {
      Survey.Findings findings = survey.ask(config.cluster().otherAddresses());
      if (findings.idAt(config.cluster().address()) != 0) {
        return findings.agreed();
      }
      if (findings.agreed() != null) {
        throw new StartException(
            "the cluster has no member at "
                + config.cluster().address()
                + ", it has "
                + String.join(", ", findings.agreed().addresses().values())
                + "; add this one first: etcdctl member add "
                + config.name()
                + " --peer-urls="
                + String.join(",", config.cluster().peerUrls().get(config.name())));
      }
      if (config.cluster().otherAddresses().isEmpty()) {
        throw new StartException(
            "cannot join: this member has no data, and --initial-cluster names no other member; list them, check --data-dir, or use --initial-cluster-state=new");
      }
      if (attempt == ATTEMPTS) {
        throw new StartException(
            "cannot join: of the "
                + findings.asked()
                + " other members in --initial-cluster, "
                + findings.answered()
                + " say which cluster that is, and too few agree; see that they are up and can be"
                + " reached from here");
      }
      pause();
    }
  }

  private static void pause() throws StartException {
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted", e);
    }
  }

  /**
   * A member that begins its cluster finds nobody, or others that begin it too, and know it. If the
   * others have replaced it, repair continues under its successor's id.
   */
  private long ownId(Survey.Findings others) throws StartException {
    if (isDescribed(others)
        && !others.agreed().addresses().containsKey(config.cluster().memberId())) {
      long successor = others.idAt(config.cluster().address());
      if (successor != 0 && config.options().autoRepair()) {
        return successor;
      }
      throw new ForgottenException(
          "the cluster exists, and has removed or replaced member "
              + config.name()
              + " ("
              + Long.toHexString(config.cluster().memberId())
              + "), whose data directory "
              + config.dataDirectory()
              + " is empty");
    }
    return config.cluster().memberId();
  }

  /** Errors of the file system say what they mean by their type alone. */
  private static String reasonOf(IOException e) {
    if (e instanceof AccessDeniedException denied) {
      return "no permission for "
          + denied.getFile()
          + "; let this user read and write it, or choose another directory";
    }
    if (e instanceof FileSystemException failed) {
      return failed.getClass().getSimpleName().replace("Exception", "")
          + " "
          + failed.getMessage()
          + "; see to it, or choose another directory";
    }
    return e.getMessage();
  }
}
