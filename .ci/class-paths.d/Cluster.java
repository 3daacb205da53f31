// SPDX-License-Identifier: Apache-2.0
package consumer;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Forms a three-member cluster over TCP for each argument after the first, which is a key store.
 * An argument is "own" or the class of an event loop group, optionally followed by "+tls".
 *
 * <p>The third member starts late, so it needs a snapshot, and its name is unknown until then.
 */
public final class Cluster {
  private static final Path HOSTS = Path.of(System.getProperty("jdk.net.hosts.file"));
  private static final char[] PASSWORD = "password".toCharArray();

  private final Path directory = Files.createTempDirectory(HOSTS.getParent(), "cluster");
  private final List<RaftNode<String>> nodes = new ArrayList<>();
  private final List<NettyTransport> transports = new ArrayList<>();
  private final int[] ports = freePorts();
  private final EventLoopGroup loops;
  private final Certificates certificates;

  /** Holds the last command. */
  private static final class Register implements StateMachine<String> {
    private byte[] value = {};

    @Override
    public void apply(Batch<String> batch) {
      for (int i = 0; i < batch.size(); i++) {
        batch.result(i, new String(value));
        value = batch.command(i).clone();
      }
    }

    @Override
    public Snapshot snapshot() {
      byte[] frozen = value;
      return out -> out.write(frozen);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      value = in.readAllBytes();
    }
  }

  private Cluster(Path keyStore, String variant) throws Exception {
    String group = variant.replace("+tls", "");
    loops =
        group.equals("own")
            ? null
            : (EventLoopGroup) Class.forName(group).getConstructor(int.class).newInstance(2);
    certificates = variant.endsWith("+tls") ? certificates(keyStore) : null;
  }

  public static void main(String[] args) throws Exception {
    // The JVM now never forgets that a name was unknown; the transport has to find it all the same.
    Security.setProperty("networkaddress.cache.negative.ttl", "-1");
    for (int i = 1; i < args.length; i++) {
      Cluster cluster = new Cluster(Path.of(args[0]), args[i]);
      try {
        cluster.run();
        if (i == args.length - 1) {
          RemoteCall.run(cluster.directory.resolve("remote"), freePorts()[0], cluster.certificates);
        }
      } finally {
        cluster.close();
      }
      System.out.println("ok: " + args[i]);
    }
  }

  private void run() throws Exception {
    Files.writeString(HOSTS, "127.0.0.1 localhost n1.balsa.test n2.balsa.test\n");
    try {
      throw new AssertionError("known too early: " + InetAddress.getByName("n3.balsa.test"));
    } catch (UnknownHostException expected) {
      // Now it is in the JVM's negative cache.
    }
    RaftNode<String> one = start(1);
    RaftNode<String> two = start(2);
    retry(() -> two.propose("first".getBytes()).get());
    Member third = Member.of(3, "n3.balsa.test:" + ports[2]);
    retry(() -> one.requestMembershipChange(MembershipChange.none().addLearner(third)).get());
    for (RaftNode<String> node : List.of(one, two)) {
      // A new leader keeps its log for an election timeout, in case the third member is alive.
      do {
        retry(() -> node.propose("first".getBytes()).get());
        retry(() -> node.takeSnapshot().get());
      } while (node.status().firstIndex() == 1);
    }
    Register late = new Register();
    RaftNode<String> three = start(3, late);
    Files.writeString(HOSTS, "127.0.0.1 localhost n1.balsa.test n2.balsa.test n3.balsa.test\n");
    expect("first", retry(() -> three.read(() -> new String(late.value)).get()));
    expect(true, transports.get(2).metrics().snapshotBytesReceived() > 0);
    retry(() -> three.propose("second".getBytes()).get());
    expect("second", retry(() -> one.propose("second".getBytes()).get()));
    expect(3, transports.get(0).ask("n3.balsa.test:" + ports[2]).addresses().size());
  }

  private RaftNode<String> start(int id) throws IOException {
    return start(id, new Register());
  }

  private RaftNode<String> start(int id, Register machine) throws IOException {
    NettyTransport.Builder builder = NettyTransport.builder().bind("127.0.0.1:" + ports[id - 1]);
    if (loops != null) {
      builder.options(options -> options.eventLoops(loops));
    }
    NettyTransport transport = (certificates == null ? builder : builder.tls(certificates)).build();
    transports.add(transport);
    RaftNodeBuilder<String> member =
        RaftNode.<String>builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(directory.resolve("n" + id)).withSegmentBytes(1 << 20)))
            .transport(transport)
            .stateMachine(machine)
            .foundWithoutOrder(true)
            .options(options -> options.tick(Duration.ofMillis(30)).trailingEntries(0));
    String first = "n1.balsa.test:" + ports[0];
    Members founders = Members.of("1=" + first, "2=n2.balsa.test:" + ports[1]);
    RaftNode<String> node = (id <= 2 ? member.bootstrap(founders) : member.join(first)).start();
    nodes.add(node);
    return node;
  }

  private void close() throws InterruptedException {
    nodes.forEach(RaftNode::close);
    if (loops != null) {
      loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
    }
  }

  private static <T> T retry(Callable<T> request) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (true) {
      try {
        return request.call();
      } catch (ExecutionException e) {
        if (System.nanoTime() - deadline > 0) {
          throw e;
        }
        Thread.sleep(20);
      }
    }
  }

  static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new AssertionError("expected " + expected + ", got " + actual);
    }
  }

  private static int[] freePorts() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket a = new ServerSocket(0, 1, loopback);
        ServerSocket b = new ServerSocket(0, 1, loopback);
        ServerSocket c = new ServerSocket(0, 1, loopback)) {
      return new int[] {a.getLocalPort(), b.getLocalPort(), c.getLocalPort()};
    }
  }

  /** One self-signed certificate for all three names. */
  private Certificates certificates(Path keyStore) throws Exception {
    KeyStore store = KeyStore.getInstance(keyStore.toFile(), PASSWORD);
    Path certificate = pem("CERTIFICATE", store.getCertificate("member").getEncoded());
    Path key = pem("PRIVATE KEY", store.getKey("member", PASSWORD).getEncoded());
    return Certificates.of(certificate, key, certificate);
  }

  private Path pem(String type, byte[] der) throws IOException {
    String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return Files.writeString(
        directory.resolve(type),
        "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n");
  }
}
