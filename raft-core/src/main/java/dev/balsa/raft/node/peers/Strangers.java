// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Members of this cluster that no configuration known here names. To one that was away while others
 * came and went, or that has just joined, whoever leads now may be a stranger: it can bring this
 * member up to date only if it is answered. So a stranger that speaks becomes a peer, at the
 * address that it gave when it connected, until a configuration names it or it falls silent.
 *
 * <p><b>Threads.</b> Under the lock of the {@link PeerDirectory}, but for {@link #contains}.
 */
final class Strangers {
  /** More than that do not lead at a time; whoever has been here for longest is forgotten first. */
  static final int MOST = 32;

  private static final class Stranger {
    /** Where it listens; empty if it did not know it yet when it connected. */
    private final String address;

    private boolean isPeer;
    private long lastHeard;

    Stranger(String address) {
      this.address = address;
    }
  }

  private final Transport transport;
  private final long patienceNanos;
  private final LinkedHashMap<Long, Stranger> strangers = new LinkedHashMap<>();

  /** Their ids: each message asks for them. Replaced, never changed. */
  private volatile long[] ids = {};

  Strangers(Transport transport, long patienceNanos) {
    this.transport = transport;
    this.patienceNanos = patienceNanos;
  }

  /** For any thread. */
  boolean isEmpty() {
    return ids.length == 0;
  }

  /** For any thread; costs nothing as long as there are none. */
  boolean contains(long id) {
    for (long each : ids) {
      if (each == id) {
        return true;
      }
    }
    return false;
  }

  /** One has connected, and listens there. */
  void onConnected(long id, String address) {
    Stranger known = strangers.get(id);
    if (known != null && known.address.equals(address)) {
      return;
    }
    forget(id);
    strangers.put(id, new Stranger(address));
    if (strangers.size() > MOST) {
      forget(strangers.keySet().iterator().next());
    }
    publish();
  }

  /** One has spoken, and is to be answered. */
  void onHeard(long id, long now) {
    Stranger stranger = strangers.get(id);
    if (stranger == null) {
      return;
    }
    stranger.lastHeard = now;
    if (stranger.isPeer) {
      return;
    }
    if (stranger.address.isEmpty()) {
      // It has become a member since it connected. When it does so again, it knows its address.
      strangers.remove(id);
      transport.removePeer(id);
      publish();
    } else {
      stranger.isPeer = true;
      transport.addPeer(id, stranger.address);
    }
  }

  /**
   * A configuration names it: the directory sees to it from now on.
   *
   * @return the address at which the transport dials it, empty if it does not
   */
  String onNamed(long id) {
    Stranger stranger = strangers.remove(id);
    if (stranger == null) {
      return "";
    }
    publish();
    return stranger.isPeer ? stranger.address : "";
  }

  /** Those who have fallen silent are no peers any more. To be called now and then. */
  void forgetSilent(long now) {
    List<Long> silent = new ArrayList<>();
    for (Map.Entry<Long, Stranger> each : strangers.entrySet()) {
      if (each.getValue().isPeer && now - each.getValue().lastHeard > patienceNanos) {
        silent.add(each.getKey());
      }
    }
    silent.forEach(this::forget);
    publish();
  }

  /**
   * Disconnects those who were let in while this node had no leader and have turned out to be no
   * members. Joiners, which have no address, stay.
   */
  void disconnectUnless(LongPredicate mayConnect) {
    for (long id : ids) {
      if (!strangers.get(id).address.isEmpty() && !mayConnect.test(id)) {
        strangers.remove(id);
        transport.removePeer(id);
        publish();
      }
    }
  }

  private void forget(long id) {
    Stranger stranger = strangers.remove(id);
    if (stranger != null && stranger.isPeer) {
      transport.removePeer(id);
    }
  }

  private void publish() {
    ids = strangers.keySet().stream().mapToLong(Long::longValue).toArray();
  }
}
