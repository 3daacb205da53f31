// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What an operator can do about a stopped member whose data is corrupt or lost. */
@NullMarked
final class Remedies {
  static final String LOST_QUORUM =
      "if a majority of the members is lost for good, stop all, find the furthest log with"
          + " 'wal compare DIR...', and start that member with --force-new-cluster";

  private final MemberConfig config;
  private final String directory;

  private Remedies(MemberConfig config) {
    this.config = config;
    this.directory = quote(config.dataDirectory().toString());
  }

  /** The remedies for this failure, best first. Reads the directory and changes nothing. */
  static List<String> of(MemberConfig config, Throwable failure) {
    Remedies remedies = new Remedies(config);
    return failure instanceof ForgottenException
        ? List.of(remedies.rejoin())
        : remedies.list(remedies.lastMembership(failure));
  }

  private List<String> list(Membership last) {
    boolean isKnown = !last.members().isEmpty();
    boolean isAlone = isKnown ? isSoleVoter(last) : config.cluster().otherAddresses().isEmpty();
    List<String> lines = new ArrayList<>();
    if (!config.options().autoRepair()) {
      lines.add(
          "automatic repair is off; with --auto-repair=true the member repairs what it can, or says"
              + " why it cannot");
    }
    if (!isAlone) {
      lines.add(rejoin());
      lines.add(LOST_QUORUM);
      return lines;
    }
    if (canForce()) {
      lines.add(
          "this keeps the writes before the first unreadable entry and drops the rest (add"
              + " --dry-run to see what is lost); then start the member:\n"
              + "    wal force-membership "
              + directory
              + " --accept-data-loss");
    }
    lines.add(restore());
    if (!isKnown) {
      // The flags may be those of a cluster that has grown since.
      lines.add("if the cluster has other members by now, do this instead: " + rejoin());
    }
    return lines;
  }

  private boolean isSoleVoter(Membership last) {
    String own = config.cluster().address();
    return last.members().size() == 1
        || last.members().stream()
            .filter(each -> last.isVoter(each.id()))
            .allMatch(each -> PeerUrls.isSameAddress(Members.addressOf(each), own));
  }

  private OfflineRecovery rehearsal() {
    return OfflineRecovery.of(config.dataDirectory()).withDryRun(true).withDataLossAccepted(true);
  }

  /** NONE if no intact file says. */
  private Membership lastMembership(Throwable failure) {
    if (Ending.find(failure, StateLostException.class::isInstance)
        instanceof StateLostException lost) {
      SnapshotMetadata last = lost.configurations().get(KvMember.GROUP);
      return last == null ? Membership.NONE : last.membership();
    }
    try {
      return rehearsal().inspect().memberships().getOrDefault(KvMember.GROUP, Membership.NONE);
    } catch (IOException e) {
      return Membership.NONE;
    }
  }

  private boolean canForce() {
    try {
      // Without its snapshot the log yields an empty store, which is no remedy.
      return rehearsal().forceMembership().groups().stream()
          .anyMatch(each -> each.last().index() > 0);
    } catch (IOException e) {
      return false;
    }
  }

  private String rejoin() {
    return "while the other members have a quorum, this replaces the member by a new one of the"
        + " same name and addresses. ENDPOINTS are their client addresses; add --cacert, --cert,"
        + " --key and --user as for etcdctl:\n"
        + "    balsa-kv rejoin"
        + nameAndDirectory()
        + (config.isClusterStated() ? " --peer-urls " + peerUrls() : "")
        // The log alone may be intact, as that of an older copy is.
        + " --force --endpoints ENDPOINTS";
  }

  private String restore() {
    return "without another voter, only a backup can replace lost data. Move "
        + directory
        + " away, run this with the backup's path as BACKUP, and start the member:\n"
        + "    balsa-kv snapshot restore BACKUP"
        + nameAndDirectory()
        + " --initial-advertise-peer-urls "
        + peerUrls();
  }

  private String nameAndDirectory() {
    return " --name " + quote(config.name()) + " --data-dir " + directory;
  }

  private String peerUrls() {
    return quote(
        String.join(",", config.cluster().peerUrls().getOrDefault(config.name(), List.of())));
  }

  /** As one word for a POSIX shell. */
  private static String quote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
