// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.X509TrustManager;

/**
 * Carries messages between members: unreliable, like the network under it. Messages to one peer
 * arrive in order or not at all, except as {@link #mayOvertake} allows.
 *
 * <p><b>Threads.</b> {@link #send} and {@link #flush} never block, and are called by a host's loop
 * and log worker at the same time: the latter sends acknowledgements itself, which saves a
 * hand-off. Order is kept among the messages of one thread. {@link #addPeer} and {@link
 * #removePeer} are called by the loops, one at a time. The listener is called by the transport's
 * own threads.
 */
public interface Transport extends AutoCloseable {
  /**
   * Whether this message may be sent ahead of waiting ones for which this is false. A transport
   * should do so, or entries on a slow link delay heartbeats and cause elections. The other
   * messages need to keep their order only within their group, and must not overtake these.
   */
  static boolean mayOvertake(Message message) {
    return !(message instanceof AppendEntries
        || message instanceof Propose
        || message instanceof RepairResponse
        || message instanceof ChangeMembership
        || message instanceof ChangeMembershipResponse);
  }

  /**
   * Opens the listening port and begins to deliver.
   *
   * @param self who this member is
   * @param listener what to tell
   * @throws IOException naming the address if it cannot be bound
   */
  void start(LogIdentity self, Listener listener) throws IOException;

  /**
   * Asks whoever listens at this address which cluster it belongs to, and where the members are.
   * May be called before {@link #start}, for its answer says who this member will be. Blocks, at
   * most as long as a connection and a handshake may take at each address that a name has. A
   * transport without it carries no joining.
   *
   * @throws IOException naming the address if nobody answers there
   */
  default Introduction ask(String address) throws IOException {
    throw new IOException("this transport cannot ask " + address + " for its cluster");
  }

  /**
   * What is wrong with an address, for people; null if a peer may listen there. Asked before an
   * address gets into a configuration, where all members would meet it. For any thread.
   */
  default String problemOf(String address) {
    return null;
  }

  /**
   * The canonical spelling of an address, which is what a configuration stores. Returns an address
   * that {@link #problemOf} refuses unchanged. The default returns every address unchanged. Does
   * not block; may be called by any thread, also before {@link #start}.
   */
  default String normalize(String address) {
    return address;
  }

  /**
   * Whether two addresses, however spelled, name one endpoint that only one member can listen on.
   * Two members are not given such addresses. The default is false, which suits a transport that
   * routes by member id. Does not block or throw; may be called by any thread, also before {@link
   * #start}.
   */
  default boolean isSameEndpoint(String address, String other) {
    return false;
  }

  /**
   * Names a peer's address, or a new one; connections follow by themselves. It may be one from the
   * log that {@link #problemOf} would keep out of it by now, and is tried if that is possible.
   *
   * @throws IllegalArgumentException saying what is wrong, if it is no address at all
   */
  void addPeer(long id, String address);

  /** Forgets a peer and closes its connections. */
  void removePeer(long id);

  /**
   * Queues a message for {@code message.to()}. If there is no connection or its buffer is full, the
   * message is dropped and the listener told once that the peer is unreachable. A transport that is
   * only slow may drop entries without that report.
   */
  void send(long group, Message message);

  /**
   * Whether a message to this peer would leave now, as far as is known here, and not be dropped.
   * What must not be sent twice waits for that: whoever sends it into nothing will never know what
   * became of it. For any thread.
   */
  default boolean isReachable(long id) {
    return true;
  }

  /**
   * How many bytes of entries one message can carry, {@link Entry#OVERHEAD_BYTES} counted for each.
   * Whatever is longer would never arrive, and nothing behind it in the log could commit.
   */
  default long maxEntryBytesPerMessage() {
    return Long.MAX_VALUE;
  }

  /**
   * Whether the calling thread is the only one that carries this transport's messages. A node then
   * throws instead of letting it block on a request that needs peers. The default is false. For any
   * thread.
   */
  default boolean isOnlyThread() {
    return false;
  }

  /**
   * Offers the thread that will carry this transport's messages to a host's loop, which saves two
   * thread switches for each message. Called at most once, before {@link #start}. The executor has
   * one thread, which is no daemon. It outlives {@link #close}: the caller shuts it down.
   *
   * @param name the name for the thread
   * @return empty, by default, if the loop is to have a thread of its own
   */
  default Optional<ScheduledExecutorService> shareThread(String name) {
    return Optional.empty();
  }

  /**
   * Whether this transport is configured to listen on that address. Where the groups of a host name
   * different addresses for it, the host announces one for which this holds. The default is false.
   * For any thread, also before {@link #start}; must not block.
   */
  default boolean listensOn(String address) {
    return false;
  }

  /**
   * Whether {@link #send} delivers {@link dev.balsa.raft.message.Sleep} and {@link
   * dev.balsa.raft.message.HostHeartbeat}. The default is false: the transport is then never given
   * one, and idle groups keep sending heartbeats. For any thread.
   */
  default boolean carriesSleepMessages() {
    return false;
  }

  /** Puts everything queued since the last call on the wire, with one flush for each peer. */
  void flush();

  /**
   * Fetches a snapshot's bytes on a connection of their own, from the byte at which the sink
   * stands, and commits the sink. Runs on threads of the transport; the callback is told exactly
   * once.
   */
  void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver);

  /**
   * Like {@link #fetchSnapshot}, but the bytes are those of the peer's {@link
   * Listener#openCheckpoint}. Needed only by a {@link DurableStateMachine}. The size and the digest
   * reach the receiver unchanged and are not verified by the transport; the size may be 0, and the
   * sink may stand anywhere up to it. The default fails as not supported.
   *
   * @param end passed to the peer unchanged, at least 0
   */
  default void fetchCheckpoint(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    receiver.onFailure(
        new IOException(
            "checkpoints are not supported by this transport; a DurableStateMachine needs "
                + getClass().getName()
                + " to implement fetchCheckpoint"));
  }

  /**
   * Ends the fetch of this group's snapshot, as a failure, if the peer has not replied yet: another
   * one offers its own, and the first may have a disk that hangs. What has begun to arrive goes on.
   * A transport that soon gives up such a fetch by itself need not.
   */
  default void abortUnansweredFetch(long group) {}

  /**
   * Ends the fetch of this group's snapshot or checkpoint as a failure, however much has arrived:
   * the sender no longer leads, and may have gone silent. The group fetches nothing else until the
   * receiver is notified. Called by the group's loop; must not block. By default it only calls
   * {@link #abortUnansweredFetch}.
   */
  default void abortFetch(long group) {
    abortUnansweredFetch(group);
  }

  /**
   * Whether this transport carries {@link dev.balsa.raft.message.MemberQuery}; false by default. A
   * host refuses to start on one that does not. Called by any thread.
   */
  default boolean carriesMemberQueries() {
    return false;
  }

  /**
   * Validates the members' certificates; empty without TLS, which is the default. A remote port
   * refuses to trust the same certificate authorities for clients. Called by any thread.
   */
  default Optional<X509TrustManager> peerTrust() {
    return Optional.empty();
  }

  /**
   * The longest time that a running member with this transport needs to connect to a peer that has
   * just begun to listen; 3 s by default. An order to found a cluster waits that long after the
   * start, so that the members of an existing cluster can object. Called by any thread.
   */
  default Duration maxRedialDelay() {
    return Duration.ofSeconds(3);
  }

  @Override
  void close();

  /**
   * Which snapshot to fetch from whom.
   *
   * @param group the group
   * @param from the member that offered it
   * @param snapshot the offered snapshot's last entry
   */
  record SnapshotRequest(long group, MemberId from, EntryId snapshot) {}

  /** Where fetched bytes go. */
  interface SnapshotReceiver {
    /** The sender's description has arrived; the fetch goes on from the sink's position. */
    SnapshotStore.Sink begin(long size, long digest) throws IOException;

    /** The sink is committed. */
    void onComplete();

    /** The fetch ended without success; what has arrived stays for the next try. */
    void onFailure(Throwable cause);
  }

  /**
   * What a peer says of itself when it connects.
   *
   * @param clusterId the cluster it belongs to
   * @param from who it is
   * @param to whom it looks for; incarnation 0 if it does not know it
   * @param bootEpoch how often its directory has been opened, this time included
   * @param bootMark the random number of this start; 0 if there is none
   * @param address where it listens for its peers, as {@link Listener#addressOf} has it; empty if
   *     it is no member yet
   * @param featureLevel the highest {@linkplain dev.balsa.raft.model.Membership#featureLevel()
   *     feature level} that the peer supports, or {@link #UNKNOWN_FEATURE_LEVEL}. A transport
   *     carries the value unchanged; a peer of a release that sends none has level 0
   * @param isReplacement see {@link Listener#isReplacement}
   * @param lineage see {@link Listener#lineage}
   * @param stage how far the peer's current run has come
   * @param foundings see {@link Listener#foundings}
   */
  record Handshake(
      long clusterId,
      MemberId from,
      MemberId to,
      long bootEpoch,
      long bootMark,
      String address,
      int featureLevel,
      boolean isReplacement,
      List<Long> lineage,
      Stage stage,
      List<Long> foundings) {

    /** How far one run of a member has come. A transport carries the value unchanged. */
    public enum Stage {
      /** The peer's version or transport does not say. Its start counts as seen at once. */
      UNKNOWN,
      /** No peer has connected to it. It may be a copy that listens at another address. */
      STARTED,
      /** A peer has connected to it, but it has neither voted nor acknowledged. */
      REACHED,
      /** It has voted or acknowledged, so other copies of its directory are out of date. */
      PARTICIPATING,
      /**
       * It knows that its directory is out of date, and only asks whether the log is still needed.
       */
      WITHDRAWN
    }

    /** The level of a peer whose transport does not carry it. Such a peer is refused. */
    public static final int UNKNOWN_FEATURE_LEVEL = -1;

    /** Copies the lists. */
    public Handshake {
      lineage = List.copyOf(lineage);
      foundings = List.copyOf(foundings);
    }

    /** A handshake of a member's first directory, without a lineage. */
    public Handshake(
        long clusterId,
        MemberId from,
        MemberId to,
        long bootEpoch,
        long bootMark,
        String address,
        int featureLevel) {
      this(
          clusterId,
          from,
          to,
          bootEpoch,
          bootMark,
          address,
          featureLevel,
          false,
          List.of(),
          Stage.UNKNOWN,
          List.of());
    }

    /** What this member, with that listener, says when it looks for {@code to}. */
    public static Handshake of(LogIdentity self, Listener listener, MemberId to) {
      return new Handshake(
          self.clusterId(),
          self.member(),
          to,
          self.bootEpoch(),
          self.bootMark(),
          listener.addressOf(self.member().id()),
          listener.featureLevel(),
          listener.isReplacement(),
          listener.lineage(to.id()),
          listener.stage(),
          listener.foundings());
    }

    /**
     * Whether to refuse this handshake as {@link HandshakeRefusal#ALREADY_CONNECTED} while the
     * connection that {@code connected} opened for the same member id is alive. A copy at another
     * address must not displace its original. A restarted member does displace its own dead
     * connection, as soon as a peer has reached it.
     */
    public boolean yieldsTo(Handshake connected) {
      boolean isSameProcess = from.equals(connected.from) && bootMark == connected.bootMark;
      return !isSameProcess && (stage == Stage.STARTED || stage == Stage.WITHDRAWN);
    }

    /** Whether the peer looks for this member, or for a directory that this one may replace. */
    public boolean isFor(MemberId self, Listener listener) {
      return to.matches(self) || (to.id() == self.id() && listener.mayBeReplacement());
    }
  }

  /** Why a handshake is refused. The code travels to the peer. */
  enum HandshakeRefusal {
    /** The peer belongs to another cluster. */
    WRONG_CLUSTER,
    /** The peer wants to speak with another member, or another incarnation of this one. */
    NOT_FOR_ME,
    /** The peer's id is bound to another data directory. */
    WRONG_INCARNATION,
    /** The two sides speak no common protocol version. */
    NO_COMMON_VERSION,
    /** The peer may not connect here. */
    NOT_ALLOWED,
    /**
     * The peer's directory has been opened more often than the peer knows of, or as often
     * elsewhere.
     */
    OLDER_COPY,
    /** Another process with the peer's id is connected; see {@link Handshake#yieldsTo}. */
    ALREADY_CONNECTED
  }

  /**
   * A refusal, as it travels to the peer.
   *
   * @param reason why
   * @param seenBootEpoch for {@link HandshakeRefusal#OLDER_COPY} the highest boot epoch that the
   *     peer's directory has connected with; 0 for the others
   * @param seenBootMark the random number of that start; 0 if there is none
   * @param isReplaceable for {@link HandshakeRefusal#WRONG_INCARNATION}: whether the peer could
   *     return as a {@linkplain Listener#isReplacement replacement}
   * @param isRecovered for {@link HandshakeRefusal#WRONG_CLUSTER}: whether an offline recovery made
   *     the refusing member's cluster out of the peer's
   * @param foundings at most 16,384 numbers that let a superseded peer stop, which a transport
   *     carries unchanged; at most 50 unless the handshake had {@linkplain Listener#foundings some}
   */
  record RefusedHandshake(
      HandshakeRefusal reason,
      long seenBootEpoch,
      long seenBootMark,
      boolean isReplaceable,
      boolean isRecovered,
      List<Long> foundings) {

    /** Copies the list. */
    public RefusedHandshake {
      foundings = List.copyOf(foundings);
    }

    /** The same refusal with these foundings. */
    public RefusedHandshake withFoundings(List<Long> numbers) {
      return new RefusedHandshake(
          reason, seenBootEpoch, seenBootMark, isReplaceable, isRecovered, numbers);
    }

    /** A refusal that reports no offline recovery. */
    public RefusedHandshake(
        HandshakeRefusal reason, long seenBootEpoch, long seenBootMark, boolean isReplaceable) {
      this(reason, seenBootEpoch, seenBootMark, isReplaceable, false, List.of());
    }

    /** A refusal that offers no replacement. */
    public RefusedHandshake(HandshakeRefusal reason, long seenBootEpoch, long seenBootMark) {
      this(reason, seenBootEpoch, seenBootMark, false);
    }

    /** A refusal that needs no more than its reason. */
    public static RefusedHandshake of(HandshakeRefusal reason) {
      return new RefusedHandshake(reason, 0, 0);
    }
  }

  /** What the transport tells its owner. Called by any thread; must not block. */
  interface Listener {
    /** A message has arrived. */
    void onMessage(long group, Message message);

    /** Messages to this peer are being dropped. */
    void onUnreachable(long peer);

    /**
     * The connection to this peer has ended, so its last messages may be lost. Without this call, a
     * command that was forwarded on it can wait for the request timeout.
     */
    default void onDisconnected(long peer) {}

    /**
     * This peer's process has ended: its machine answers, but nobody listens at its address. May be
     * told with each attempt to connect. A transport that cannot tell need not; others then wait
     * for the election timeout.
     */
    default void onGone(long peer) {}

    /** Judges a connecting peer: null to accept it. */
    RefusedHandshake onHandshake(Handshake handshake);

    /** This member was refused by {@code peer}, for a reason that may concern its own directory. */
    void onRefused(long peer, RefusedHandshake refused);

    /** Where the members listen for each other, this one too, as far as known; for {@link #ask}. */
    default Map<Long, String> addresses() {
      return Map.of();
    }

    /** Whether a leader has bound this member id to a data directory; for {@link #ask}. */
    default boolean isBound(long id) {
      return false;
    }

    /** Where a member listens, this one also if it has left; empty if that is not known. */
    default String addressOf(long id) {
      return addresses().getOrDefault(id, "");
    }

    /** The highest feature level that this member supports; sent in its handshakes. */
    default int featureLevel() {
      return Handshake.UNKNOWN_FEATURE_LEVEL;
    }

    /**
     * Whether peers may bind this member's id to another directory: a lost one that this one
     * replaces, or one that a peer has reported.
     */
    default boolean isReplacement() {
      return false;
    }

    /**
     * Whether a peer may connect although it names another incarnation of this member. Also true
     * for a directory that may have been emptied, and has yet to find that out.
     */
    default boolean mayBeReplacement() {
      return isReplacement();
    }

    /**
     * The boot marks of at most 16 starts that this member's directory descends from, for a
     * handshake with this peer. Empty if the directory keeps none.
     */
    default List<Long> lineage(long peer) {
      return List.of();
    }

    /**
     * At most 48 numbers that describe the foundings of this member's groups, for a handshake. If a
     * transport does not carry them, a superseded replica on a removed host is not stopped.
     */
    default List<Long> foundings() {
      return List.of();
    }

    /** How far this run has come; sent in its handshakes. */
    default Handshake.Stage stage() {
      return Handshake.Stage.UNKNOWN;
    }

    /** The refusal for a peer of this other cluster. */
    default RefusedHandshake refusalOfCluster(long clusterId) {
      return RefusedHandshake.of(HandshakeRefusal.WRONG_CLUSTER);
    }

    /**
     * Whether this peer may read the group's snapshots now. A transport that knows who is fetching
     * asks before {@link #openSnapshot} and again during the transfer, and ends it on false. The
     * default adds no limit of its own. {@code NettyTransport} serves only peers that were given to
     * {@link #addPeer} and not removed since, whatever this returns, and other transports should
     * too.
     */
    default boolean mayFetchSnapshot(long group, MemberId peer) {
      return true;
    }

    /** A peer fetches a snapshot: opens it, or returns null if it is gone. */
    SnapshotStore.Source openSnapshot(long group, EntryId snapshot) throws IOException;

    /**
     * A peer calls {@link Transport#fetchCheckpoint}; {@link #mayFetchSnapshot} applies. Returns
     * null if the checkpoint is gone. The default opens the snapshot.
     *
     * @param end 0 for the list of the checkpoint's files, else where the wanted bytes end
     */
    default SnapshotStore.Source openCheckpoint(long group, EntryId snapshot, long end)
        throws IOException {
      return openSnapshot(group, snapshot);
    }
  }
}
