// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.MemberId;
import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.raft.node.Members;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The first members of a cluster, or those there are for one that joins; and which of them this one
 * is.
 *
 * @param self the name of this one
 * @param peerUrls by name, as they were written: the ids are hashes of this text
 * @param token tells clusters apart that have the same addresses
 */
public record InitialCluster(String self, SortedMap<String, List<String>> peerUrls, String token) {
  /**
   * The Raft address of a single member that listens on any free port. Port 0 is no peer address,
   * and this one says why it cannot be reached until its peer URLs are updated.
   */
  private static final String NO_FIXED_PORT = "no-fixed-peer-port.invalid:1";

  /** This member's id, if it is one of the first. */
  public long memberId() {
    return MemberId.ofFirst(peerUrls.get(self), token);
  }

  /** Where the others find it. */
  String address() {
    return PeerUrls.address(PeerUrls.normalized(peerUrls.get(self)));
  }

  /** Where this one finds the others. */
  List<String> otherAddresses() {
    return peerUrls.entrySet().stream()
        .filter(member -> !member.getKey().equals(self))
        .map(member -> PeerUrls.address(member.getValue()))
        .toList();
  }

  /** The first members as Raft knows them: an id, an address, and their peer URLs as a note. */
  public Members members() {
    Members members = Members.none();
    for (Map.Entry<String, List<String>> member : peerUrls.entrySet()) {
      List<String> urls = PeerUrls.normalized(member.getValue());
      String address = hasNoFixedPort() ? NO_FIXED_PORT : PeerUrls.address(urls);
      if (isAloneAtWildcard()) {
        address = PeerUrls.WILDCARD_PLACEHOLDER;
      }
      members =
          members.and(MemberId.ofFirst(member.getValue(), token), address, PeerUrls.note(urls));
    }
    return members;
  }

  /** Whether the only member advertises a wildcard, as in the usual command for etcd's image. */
  boolean isAloneAtWildcard() {
    return peerUrls.size() == 1
        && !hasNoFixedPort()
        && peerUrls.get(self).stream().anyMatch(PeerUrls::isWildcard);
  }

  private boolean hasNoFixedPort() {
    return peerUrls.size() == 1 && Url.parse(peerUrls.get(self).get(0)).port() == 0;
  }

  /**
   * Why a new data directory must not be made for these members, with the remedy; null if it may.
   *
   * @param isStated whether the URLs were given as peer URLs, not derived from the listen URL
   */
  String problem(boolean isStated) {
    if (!isStated && hasNoFixedPort()) {
      return null;
    }
    for (Map.Entry<String, List<String>> member : peerUrls.entrySet()) {
      for (String url : member.getValue()) {
        if (PeerUrls.isWildcard(url) && isAloneAtWildcard()) {
          continue;
        }
        String problem = PeerUrls.problemOf(url);
        if (problem != null) {
          return "the peer URL " + url + " of " + member.getKey() + ": " + problem;
        }
      }
      for (Map.Entry<String, List<String>> earlier : peerUrls.headMap(member.getKey()).entrySet()) {
        String shared = PeerUrls.firstShared(member.getValue(), earlier.getValue());
        if (shared != null) {
          return earlier.getKey()
              + " and "
              + member.getKey()
              + " have the same address, "
              + shared
              + "; give each member a host or port of its own";
        }
      }
    }
    return null;
  }

  /** The ids of the first members, by name. */
  SortedMap<String, Long> ids() {
    SortedMap<String, Long> ids = new TreeMap<>();
    peerUrls.forEach((each, urls) -> ids.put(each, MemberId.ofFirst(urls, token)));
    return ids;
  }

  /** The id of their cluster. */
  public long clusterId() {
    // Not members(), whose addresses are normalized: existing directories have this id.
    Members written = Members.none();
    for (List<String> urls : peerUrls.values()) {
      written = written.and(MemberId.ofFirst(urls, token), PeerUrls.address(urls), "");
    }
    return written.clusterId(token);
  }

  /**
   * The id of their cluster if it begins with a backup of this checksum. Members that were restored
   * from different backups have different data at the same log index, and must refuse each other.
   */
  public long restoredClusterId(int backupChecksum) {
    return peerUrls.size() == 1
        ? clusterId()
        : clusterId() ^ Integer.toUnsignedLong(backupChecksum);
  }

  /** Whether this is the id of their cluster, restored from any backup or from none. */
  boolean describes(long id) {
    return (id ^ clusterId()) >>> Integer.SIZE == 0;
  }
}
