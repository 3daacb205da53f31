// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.Transport.Handshake;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * What each peer said of itself in its latest handshake. Kept in memory only, and bounded like
 * {@link BootEpochs}.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class PeerReports {
  private record Report(
      long incarnation,
      long bootEpoch,
      int featureLevel,
      boolean isReplacement,
      boolean statesStage) {}

  private static final Report NONE =
      new Report(0, 0, Handshake.UNKNOWN_FEATURE_LEVEL, false, false);

  private final Map<Long, Report> reports = new LinkedHashMap<>(16, 0.75f, true);

  synchronized void record(Handshake handshake) {
    MemberId peer = handshake.from();
    reports.put(
        peer.id(),
        new Report(
            peer.incarnation(),
            handshake.bootEpoch(),
            handshake.featureLevel(),
            handshake.isReplacement(),
            handshake.stage() != Handshake.Stage.UNKNOWN));
    if (reports.size() > BootEpochs.MAX_REMEMBERED) {
      reports.remove(reports.keySet().iterator().next());
    }
  }

  /** 0 if the peer has not connected. */
  public synchronized long incarnation(long id) {
    return reports.getOrDefault(id, NONE).incarnation;
  }

  /** That of the peer's last handshake; 0 if it has not connected. */
  public synchronized long bootEpoch(long id) {
    return reports.getOrDefault(id, NONE).bootEpoch;
  }

  /** The highest level that the peer supports; negative if that is unknown. */
  public synchronized int featureLevel(long id) {
    return reports.getOrDefault(id, NONE).featureLevel;
  }

  /** Whether the peer can read a {@code StartNotice} and a {@code LogCheck}. */
  synchronized boolean statesStage(long id) {
    return reports.getOrDefault(id, NONE).statesStage;
  }

  /**
   * Whether this member's id has connected with another directory, which claims to be its first.
   */
  synchronized boolean contradicts(MemberId bound) {
    Report report = reports.getOrDefault(bound.id(), NONE);
    return !report.isReplacement && !bound.matches(new MemberId(bound.id(), report.incarnation));
  }

  /** The peers that have connected, in ascending order. */
  public synchronized List<Long> ids() {
    return reports.keySet().stream().sorted().toList();
  }
}
