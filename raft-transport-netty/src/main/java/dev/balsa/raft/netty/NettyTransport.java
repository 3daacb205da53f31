// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.support.ChannelTypes;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.netty.support.NettyVersions;
import dev.balsa.raft.netty.support.Threads;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.tls.CertificateExpiry;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.ChannelGroupFuture;
import io.netty.channel.group.DefaultChannelGroup;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Peers over TCP. Each member dials each other: the connection that it has made carries what it
 * says, the one that was made to it what it hears; snapshots go on connections of their own.
 *
 * <p><b>Threads.</b> Every method may be called by any thread, and none but {@link #start}, {@link
 * #ask} and {@link #close} blocks. The listener is called by the event loop (one thread by
 * default), straight from the socket; snapshots are read and written by a few threads of their own.
 * All are daemons, except an event loop that is {@linkplain #shareThread shared} with the host.
 *
 * <p><b>Trust.</b> The port believes nobody: frames have a limit before anything is allocated,
 * nothing is delivered before the handshake, and bytes that make no sense close their connection
 * only. Who a peer is it knows only from {@linkplain Builder#tls certificates}; without them, bind
 * it to networks that you trust.
 *
 * <p><b>Addresses.</b> Members' addresses are stored without white space, leading zeros or a
 * trailing dot, with names in lower case, IPv6 as in RFC 5952, and IPv4-mapped addresses as IPv4.
 * Addresses that are already in a log are not validated again.
 *
 * <p><b>Name resolution.</b> Every dial resolves the peer's name, off the event loops. The JVM
 * caches addresses for 30 s and failures for 10 s. The transport avoids that cache without changing
 * a JVM-wide setting:
 *
 * <ol>
 *   <li>It reads the hosts file ({@code -Djdk.net.hosts.file}, or {@code /etc/hosts}) on each
 *       lookup. A name listed there wins, and changes are seen at once.
 *   <li>It looks up other names in a changing mix of upper and lower case, which DNS ignores and
 *       the JVM's cache does not, and falls back to the stored spelling. A change is seen within
 *       0.5 s for names with 6 or more letters, and within 1, 2, 4.5, 10 or 31 s for names with 5,
 *       4, 3, 2 or 1 letters ({@code node1} has 4).
 * </ol>
 *
 * <p>The record's TTL and caches outside the JVM add to these times. For short names, use the
 * qualified name, or set the security properties {@code networkaddress.cache.ttl} and {@code
 * networkaddress.cache.negative.ttl} to 0 before anything uses {@code InetAddress}. The times do
 * not hold if those properties exceed 30 s.
 */
public final class NettyTransport implements Transport {
  private static final Logger LOG = LoggerFactory.getLogger(NettyTransport.class);
  private static final long CLOSE_SECONDS = 5;

  /** So many names can be slow to resolve before they delay the look-ups of others. */
  private static final int NAME_THREADS = 8;

  private final TransportMetricList metricList;
  private final Address bind;
  private final List<Address> alsoBind;
  private final TransportOptions options;
  private final Threads threads = new Threads();

  /** Does what is costly in TLS handshakes: strangers can ask for many. */
  private final ThreadPoolExecutor proofs = threads.pool(1, "balsa-transport-tls");

  /** Null if members need not prove who they are. */
  private final PeerTls tls;

  /** Null without TLS. */
  private final CertificateExpiry expiry;

  private final Counters counters = new Counters();
  private final LimitedLog warnings = new LimitedLog();
  private final Map<Long, Address> peersBeforeStart = new HashMap<>();
  private final ConcurrentHashMap<Long, PeerLink> links = new ConcurrentHashMap<>();

  /** The peers that were given to {@link #addPeer}. Any other link only carries replies. */
  private final Set<Long> added = ConcurrentHashMap.newKeySet();

  private final ConcurrentHashMap<Long, SnapshotFetch> fetches = new ConcurrentHashMap<>();
  private final AtomicInteger fetchAttempts = new AtomicInteger();
  private final Set<OutgoingCall> calls = ConcurrentHashMap.newKeySet();
  private final AtomicInteger callAttempts = new AtomicInteger();

  /** The values of {@code links}: what each flush runs through. */
  private volatile PeerLink[] linkArray = {};

  private volatile Wiring wiring;
  private volatile Incoming incoming;
  private volatile Channel listening;
  private volatile boolean closed;
  private boolean started;

  /** The event loop of the connections, if it belongs to the host. */
  private EventLoop shared;

  // Each is null until start has got that far.
  private volatile Loops loops;

  /** Those that listen. A host that is stuck on a shared loop must still release its port. */
  private Loops acceptors;

  private ChannelGroup channels;
  private ThreadPoolExecutor files;
  private ThreadPoolExecutor names;

  private NettyTransport(Builder builder) {
    this.bind = Address.parseStrictly(builder.address);
    this.alsoBind = List.copyOf(builder.alsoBind);
    this.options = builder.options;
    this.tls = builder.certificates == null ? null : new PeerTls(builder.certificates, proofs);
    this.expiry =
        tls == null
            ? null
            : new CertificateExpiry(
                "peer port",
                builder.certificates::keyManager,
                InstantSource.system(),
                (chain, isForServer) -> tls.verifyOwn(chain, isForServer, ownAddress()));
    this.metricList = new TransportMetricList(this::metrics, this::slowestRoundTripNanos, expiry);
  }

  private String ownAddress() {
    Wiring parts = wiring;
    return parts == null ? "" : parts.listener().addressOf(parts.self().member().id());
  }

  /** Starts to describe a transport. */
  public static Builder builder() {
    return new Builder();
  }

  /** Collects settings. */
  public static final class Builder {
    private final TransportOptions options = new TransportOptions();
    private String address = "";
    private final List<Address> alsoBind = new ArrayList<>();
    private Certificates certificates;
    private boolean isPlaintext;

    private Builder() {}

    /**
     * Where to listen: {@code host:port}, an IPv6 host in brackets; port 0 for any that is free,
     * host 0.0.0.0 or [::] for all addresses of this machine. May be another one than that by which
     * its peers know it.
     */
    public Builder bind(String address) {
      this.address = address;
      return this;
    }

    /** Listens on this address too, besides that of {@link #bind}; may be called repeatedly. */
    public Builder alsoBind(String address) {
      alsoBind.add(Address.parseStrictly(address));
      return this;
    }

    /**
     * Uses unix domain sockets instead of TCP: each address {@code name:number}, this member's and
     * its peers', is the name of a socket file in the working directory. The files to listen on
     * must not exist. Needs NIO event loops, which are the default.
     */
    public Builder unixSockets() {
      options.hasUnixSockets = true;
      return this;
    }

    /**
     * Has the members prove to each other who they are, and encrypts what they say, by TLS 1.3.
     * Each member's certificate must be for the host at which the others find it, as a name or an
     * address, and for use by clients and servers. All members of a cluster have certificates, or
     * none has.
     */
    public Builder tls(Certificates certificates) {
      this.certificates = certificates;
      return this;
    }

    /**
     * Lets anybody who reaches the port say that it is a member: for networks that you trust. To be
     * said where other machines can reach it, unless there is {@link #tls}.
     */
    public Builder plaintext() {
      isPlaintext = true;
      return this;
    }

    /** Changes settings; they are not to be changed after {@link #build}. */
    public Builder options(Consumer<TransportOptions> change) {
      change.accept(options);
      return this;
    }

    /**
     * The transport; it does nothing before {@link Transport#start}.
     *
     * @throws IllegalArgumentException if the address is none, or others can reach it and it was
     *     not said whether that needs certificates
     * @throws IllegalStateException if the class path mixes Netty versions so that TLS cannot work
     */
    public NettyTransport build() {
      Stream.concat(Stream.of(Address.parseStrictly(address)), alsoBind.stream())
          .forEach(this::requireProtected);
      return new NettyTransport(this);
    }

    private void requireProtected(Address address) {
      if (certificates == null
          && !isPlaintext
          && !options.hasUnixSockets
          && !address.isLoopback()) {
        throw new InvalidOptionException(
            "tls",
            "other machines can reach "
                + address
                + ", and nobody would have to prove that it is a member: give certificates with"
                + " tls(...), or say plaintext() if you trust the network");
      }
    }
  }

  @Override
  public void start(LogIdentity self, Listener listener) throws IOException {
    synchronized (this) {
      if (started || closed) {
        throw new IllegalStateException("a transport starts once");
      }
      started = true;
    }
    boolean isRunning = false;
    try {
      listen(self, listener);
      isRunning = true;
    } catch (LinkageError e) {
      String hint = NettyVersions.hint();
      throw hint.isEmpty() ? e : new LinkageError(e + hint, e);
    } finally {
      if (!isRunning) {
        closed = true;
        shutDown();
      }
    }
  }

  private void listen(LogIdentity self, Listener listener) throws IOException {
    // Without the lock: the event loop that binds may be adding a peer.
    Wiring parts = wire(self, listener);
    EventLoop acceptor = acceptors.otherThanCurrent();
    ChannelTypes types =
        options.hasUnixSockets
            ? ChannelTypes.UNIX
            : acceptors.isOwn() ? ChannelTypes.NIO : ChannelTypes.of(acceptor);
    if (options.sockets == null) {
      options.sockets = types.client();
    }
    Incoming accepted = new Incoming(options, this::onPeer);
    listening = PeerPort.open(bind, acceptor, types, parts, accepted);
    channels.add(listening);
    for (Address more : alsoBind.stream().distinct().filter(each -> !each.equals(bind)).toList()) {
      channels.add(PeerPort.open(more, acceptor, types, parts, accepted));
    }
    synchronized (this) {
      if (closed) {
        throw new IOException("the transport was closed before it had started");
      }
      incoming = accepted;
      wiring = parts;
      peersBeforeStart.forEach(this::addLink);
      peersBeforeStart.clear();
    }
    LOG.info("member {} listens for peers on {}", self.member(), listening.localAddress());
    if (expiry != null) {
      expiry.start(acceptors.group(), proofs);
    }
  }

  private Wiring wire(LogIdentity self, Listener listener) {
    String name = "balsa-transport-" + MemberId.text(self.member().id());
    acceptors = Loops.of(options, threads.named(name));
    loops = shared == null ? acceptors : new Loops(shared, false);
    files = threads.pool(options.snapshotThreads, name + "-snapshots");
    // A transfer could not even end without them, and later the system may have none to give.
    files.prestartAllCoreThreads();
    if (tls != null) {
      proofs.prestartAllCoreThreads();
    }
    // Not among the threads that close() waits for: a name server's silence cannot be interrupted.
    names = new Threads().pool(NAME_THREADS, name + "-names");
    names.setKeepAliveTime(10, TimeUnit.SECONDS);
    names.allowCoreThreadTimeOut(true);
    channels = new DefaultChannelGroup(loops.group().next(), true);
    return new Wiring(
        options,
        self,
        listener,
        added::contains,
        loops.group(),
        files,
        names,
        tls,
        channels,
        counters,
        warnings);
  }

  /** A peer that reaches us is up: our own connection need not wait for its turn. */
  private void onPeer(long id) {
    PeerLink link = links.get(id);
    if (link != null) {
      link.hasten();
    }
  }

  /**
   * Where this transport listens; null before {@link #start} and with unix sockets. Tells the port
   * if it was left open.
   */
  public InetSocketAddress boundAddress() {
    Channel channel = listening;
    return channel == null || options.hasUnixSockets
        ? null
        : (InetSocketAddress) channel.localAddress();
  }

  /**
   * Passes the totals of {@link #metrics} to the visitor as live values, under names that begin
   * with {@code transport_}. The transport holds them strongly. For any thread.
   */
  public void visitMetrics(MetricVisitor visitor) {
    metricList.visit(visitor);
  }

  /** The counters, as they are now. */
  public TransportMetrics metrics() {
    List<TransportMetrics.PeerMetrics> peers = new ArrayList<>();
    for (PeerLink link : linkArray) {
      peers.add(link.metrics());
    }
    Incoming accepted = incoming;
    return new TransportMetrics(
        peers,
        accepted == null ? 0 : accepted.open(),
        counters.refusedConnections.sum(),
        counters.malformedConnections.sum(),
        counters.snapshotBytesSent.sum(),
        counters.snapshotBytesReceived.sum());
  }

  @Override
  public String problemOf(String address) {
    return Address.problemOfPeer(address);
  }

  @Override
  public String normalize(String address) {
    return problemOf(address) == null ? Address.parse(address).canonical().toString() : address;
  }

  @Override
  public boolean isSameEndpoint(String address, String other) {
    try {
      return Address.parse(address).isSameEndpoint(Address.parse(other));
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalArgumentException if {@code address} is not {@code host:port}
   */
  @Override
  public synchronized void addPeer(long id, String address) {
    Address parsed = Address.parse(address);
    if (closed) {
      return;
    }
    added.add(id);
    if (wiring == null) {
      peersBeforeStart.put(id, parsed);
    } else {
      addLink(id, parsed);
    }
  }

  @Override
  public Introduction ask(String address) throws IOException {
    Address parsed = Address.parse(address);
    try {
      return Question.ask(parsed, tls, options);
    } catch (IOException e) {
      // Callers go on to the next address. That nothing listens yet is ordinary while a cluster
      // is founded; a failed handshake is not.
      if (!(e.getCause() instanceof ConnectException)) {
        LimitedLog.Kind kind =
            e instanceof UnknownHostException
                ? LimitedLog.Kind.DISCONNECTED
                : LimitedLog.Kind.HANDSHAKE_FAILED;
        String what = "cannot ask " + parsed + " for its cluster";
        warnings.log(kind, what, what, e.getMessage());
      }
      throw e;
    }
  }

  /**
   * Measures the time that a peer takes to answer a small request. Uses a new connection, whose
   * setup is not counted. Blocks the calling thread, up to the connect and handshake timeouts.
   *
   * @throws IOException if there is no such peer, or it does not answer
   */
  public Duration measureRoundTrip(long id) throws IOException {
    for (PeerLink link : linkArray) {
      if (link.metrics().id() == id) {
        return Question.time(link.address(), tls, options);
      }
    }
    throw new IOException("member " + MemberId.text(id) + " is not a peer");
  }

  /**
   * The latest round trip on the connection that carries this member's messages to a peer, with the
   * time in its queues. It is measured with each ping, and more often under load. Zero without a
   * connection, and before the first measurement. Does not block.
   */
  public Duration lastRoundTrip(long id) {
    for (PeerLink link : linkArray) {
      if (link.id() == id) {
        return Duration.ofNanos(link.lastRoundTripNanos());
      }
    }
    return Duration.ZERO;
  }

  private long slowestRoundTripNanos() {
    return Arrays.stream(linkArray).mapToLong(PeerLink::lastRoundTripNanos).max().orElse(0);
  }

  private void addLink(long id, Address address) {
    PeerLink known = links.get(id);
    if (known != null) {
      known.moveTo(address);
      return;
    }
    PeerLink link = new PeerLink(wiring, id, address);
    links.put(id, link);
    listLinks();
    link.open();
  }

  private void listLinks() {
    linkArray =
        links.values().stream()
            .sorted(Comparator.comparingLong(PeerLink::id))
            .toArray(PeerLink[]::new);
  }

  @Override
  public synchronized void removePeer(long id) {
    added.remove(id);
    peersBeforeStart.remove(id);
    if (incoming != null) {
      incoming.closeAll(id);
    }
    closeUnlessAdded(id);
  }

  private synchronized void closeUnlessAdded(long id) {
    if (added.contains(id)) {
      return;
    }
    PeerLink link = links.remove(id);
    if (link != null) {
      listLinks();
      link.close();
      counters.forget(id);
    }
  }

  /**
   * {@inheritDoc}
   *
   * <p>A peer that was not {@linkplain #addPeer added} is dialed at the address in its handshake,
   * for as long as it stays connected. A joining or lagging member thus replies to a leader that is
   * in none of its configurations. Such a peer gets no snapshot.
   */
  @Override
  public void send(long group, Message message) {
    PeerLink link = links.get(message.to());
    if (link == null) {
      link = maybeAddReplyLink(message.to());
    }
    if (link != null) {
      link.offer(group, message);
    }
  }

  private synchronized PeerLink maybeAddReplyLink(long id) {
    IncomingMessages connection = incoming == null || closed ? null : incoming.messagesFrom(id);
    if (connection != null
        && !links.containsKey(id)
        && problemOf(connection.handshake().address()) == null) {
      addLink(id, Address.parse(connection.handshake().address()));
      connection.channel().closeFuture().addListener(ended -> closeUnlessAdded(id));
    }
    return links.get(id);
  }

  @Override
  public boolean isReachable(long id) {
    PeerLink link = links.get(id);
    return link != null && link.isOpen();
  }

  /** Shares its event loop, unless the options name other event loops or ask for several. */
  @Override
  public synchronized Optional<ScheduledExecutorService> shareThread(String name) {
    if (started
        || closed
        || shared != null
        || options.eventLoops != null
        || options.eventLoopThreads > 1) {
      return Optional.empty();
    }
    try {
      shared = Loops.single(name);
    } catch (LinkageError e) {
      return Optional.empty(); // start fails in the same way, and names the mixed Netty versions
    }
    return Optional.of(shared);
  }

  @Override
  public boolean listensOn(String address) {
    return problemOf(address) == null
        && Stream.concat(Stream.of(bind), alsoBind.stream())
            .anyMatch(each -> each.accepts(Address.parse(address)));
  }

  @Override
  public boolean isOnlyThread() {
    Loops running = loops;
    return running != null && running.isOnlyThread();
  }

  @Override
  public long maxEntryBytesPerMessage() {
    return options.maxFrameBytes - ProtobufMessageCodec.MAX_HEAD_BYTES;
  }

  @Override
  public boolean carriesSleepMessages() {
    return true;
  }

  @Override
  public Duration maxRedialDelay() {
    return options.connectTimeout.plus(options.reconnectMax);
  }

  @Override
  public Optional<X509TrustManager> peerTrust() {
    return tls == null ? Optional.empty() : Optional.of(tls.trust());
  }

  @Override
  public boolean carriesMemberQueries() {
    return true;
  }

  @Override
  public void flush() {
    for (PeerLink link : linkArray) {
      link.flush();
    }
  }

  @Override
  public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
    beginFetch(request, -1, receiver);
  }

  @Override
  public void fetchCheckpoint(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    beginFetch(request, end, receiver);
  }

  /** {@code end} is negative for a snapshot. */
  private void beginFetch(SnapshotRequest request, long end, SnapshotReceiver receiver) {
    SnapshotFetch fetch = null;
    String refusal;
    synchronized (this) {
      PeerLink link = links.get(request.from().id());
      if (closed || wiring == null) {
        refusal = "the transport is not running";
      } else if (link == null) {
        refusal = "no address is known of member " + request.from();
      } else if (fetches.containsKey(request.group())) {
        refusal = "a snapshot of group " + request.group() + " is being fetched already";
      } else if (fetches.size() >= options.maxSnapshotTransfers) {
        refusal = fetches.size() + " snapshots are being fetched (option maxSnapshotTransfers)";
      } else {
        refusal = null;
        fetch =
            new SnapshotFetch(
                wiring, request, end, receiver, () -> fetches.remove(request.group()));
        fetches.put(request.group(), fetch);
        fetch.start(link.address(), fetchAttempts.getAndIncrement());
      }
    }
    if (refusal != null) {
      receiver.onFailure(new IOException(refusal));
    }
  }

  @Override
  public void abortUnansweredFetch(long group) {
    SnapshotFetch fetch = fetches.get(group);
    if (fetch != null) {
      fetch.abortIfUnanswered();
    }
  }

  @Override
  public void abortFetch(long group) {
    SnapshotFetch fetch = fetches.get(group);
    if (fetch != null) {
      fetch.abandon();
    }
  }

  /**
   * Serves the {@linkplain #call calls} of other members from now on. Until then they end as not
   * sent.
   *
   * @throws IllegalStateException if the transport has not started
   */
  public void serveCalls(PeerCall.Handler handler) {
    Incoming accepted = incoming;
    if (accepted == null) {
      throw new IllegalStateException("the transport has not started; start the node first");
    }
    accepted.callHandler = handler;
  }

  /**
   * Sends one request to a member's {@linkplain #serveCalls handler}, on a new connection with the
   * usual handshake and TLS. Meant for rare operations. Does not block.
   *
   * @param timeout for connecting and the reply together
   * @param outcome called on an event loop, or by this thread if nothing is dialled
   * @throws IllegalArgumentException if the request exceeds {@link PeerCall#MAX_BYTES}
   */
  public void call(long peer, byte[] request, Duration timeout, PeerCall.Outcome outcome) {
    if (request.length > PeerCall.MAX_BYTES) {
      throw new IllegalArgumentException(
          "a request of " + request.length + " bytes exceeds the limit of " + PeerCall.MAX_BYTES);
    }
    PeerLink link = links.get(peer);
    synchronized (this) {
      if (!closed && link != null) {
        OutgoingCall call = new OutgoingCall(wiring, peer, request.clone(), outcome);
        calls.add(call);
        call.start(
            link.address(), callAttempts.getAndIncrement(), timeout, () -> calls.remove(call));
        return;
      }
    }
    String why = closed ? "the transport is closed" : "its address is not known";
    outcome.onNotSent(new IOException("cannot call member " + MemberId.text(peer) + ": " + why));
  }

  /**
   * Closes the port and every connection; snapshots that are being fetched end with a failure. On
   * return no thread of the transport runs, other than a shared one, unless called by one of them.
   * Waits at most 5 s, and logs a thread that is still running then.
   */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      if (wiring == null) {
        // Not started, or start is in progress and cleans up after itself.
        return;
      }
    }
    shutDown();
  }

  /** Releases whatever start has created, however far it got. */
  private void shutDown() {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_SECONDS);
    // A thread cannot wait for itself; a snapshot that is being written is left to end by itself.
    boolean mayWait =
        !threads.isOneOfUs(Thread.currentThread()) && (loops == null || !loops.isCurrentThread());
    warnings.onClosing();
    if (expiry != null) {
      expiry.stop();
    }
    try {
      closeConnections(mayWait, deadline);
    } finally {
      stopThreads(mayWait, deadline);
    }
  }

  private void closeConnections(boolean mayWait, long deadline) {
    synchronized (this) {
      fetches.values().forEach(SnapshotFetch::abort);
      calls.forEach(OutgoingCall::abort);
      links.values().forEach(PeerLink::close);
    }
    if (channels == null) {
      return;
    }
    ChannelGroupFuture channelsClosed = channels.close();
    if (mayWait && !loops.group().isShutdown()) {
      // So that each handler sees its connection end while the event loop still runs its tasks.
      channelsClosed.awaitUninterruptibly(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
  }

  private void stopThreads(boolean mayWait, long deadline) {
    if (names != null) {
      names.shutdownNow();
    }
    try {
      if (loops != null) {
        acceptors.shutDown(CLOSE_SECONDS);
        if (mayWait) {
          loops.awaitEnd(deadline);
        }
      }
    } finally {
      if (files != null) {
        files.shutdown();
      }
      proofs.shutdown();
    }
    try {
      String left = mayWait ? threads.join(deadline) : null;
      if (left != null) {
        LOG.warn("left behind after {} s: thread {}", CLOSE_SECONDS, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
