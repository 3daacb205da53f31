// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import com.sun.net.httpserver.HttpServer;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** Runs one member until its process is killed, which is safe at any moment. */
@NullMarked
public final class Main {
  private static final String USAGE =
      "usage: member DATA_DIR HTTP_PORT ID=HOST:PORT (found ID=HOST:PORT... | join HOST:PORT)";
  private static final int HTTP_THREADS = 32;

  private Main() {}

  public static void main(String[] args) throws InterruptedException {
    try {
      run(args);
    } catch (IOException | IllegalArgumentException e) {
      System.err.println("raw-node: " + e.getMessage());
    } catch (RuntimeException | Error e) {
      LoggerFactory.getLogger(Main.class).error("the member has stopped", e);
    } finally {
      System.exit(1); // The other threads must not outlive the loop.
    }
  }

  private static void run(String[] args) throws IOException, InterruptedException {
    if (args.length < 5 || !args[1].matches("\\d{1,5}") || !args[3].matches("found|join")) {
      throw new IllegalArgumentException(USAGE);
    }
    Path directory = Path.of(args[0]);
    Member self = Members.of(args[2]).membership().members().get(0);
    NettyTransport transport = NettyTransport.builder().bind(self.context()).build();

    Wal wal;
    Membership founders = Membership.NONE;
    if (args[3].equals("found")) {
      Members members = Members.of(Arrays.copyOfRange(args, 4, args.length));
      if (!self.context().equals(members.addresses().get(self.id()))) {
        throw new IllegalArgumentException(args[2] + " is not a founder; list it, or use join");
      }
      members.addresses().values().forEach(address -> HttpApi.requireAddress(transport, address));
      founders = members.membership();
      wal = Wal.openOrFormat(directory, members.clusterId("raw-node"), self.id());
    } else if (Wal.isFormatted(WalConfig.of(directory))) {
      wal = Wal.open(directory);
    } else {
      wal = Wal.openOrFormat(directory, transport.ask(args[4]).clusterId(), self.id());
    }
    long owner = wal.identity().member().id();
    if (owner != self.id()) {
      throw new IllegalArgumentException(
          directory + " belongs to member " + owner + "; use another");
    }

    Replica replica =
        new Replica(wal, transport, founders, Options.fromProperties(1000), System::nanoTime);
    EventLoop loop = new EventLoop(replica, wal.snapshots());
    transport.start(wal.identity(), loop);
    serveHttp(Integer.parseInt(args[1]), new HttpApi(loop, transport));
    loop.run();
  }

  private static void serveHttp(int port, HttpApi api) throws IOException {
    // A connection has one request at a time, so this bounds the executor's queue.
    System.setProperty("jdk.httpserver.maxConnections", "1024");
    // Otherwise Nagle's algorithm delays each body by 40 ms on a connection that stays open.
    System.getProperties().putIfAbsent("sun.net.httpserver.nodelay", "true");
    HttpServer http = HttpServer.create();
    try {
      http.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    } catch (IOException e) {
      throw new IOException("cannot listen on HTTP port " + port + "; choose a free one", e);
    }
    http.setExecutor(Executors.newFixedThreadPool(HTTP_THREADS));
    http.createContext("/", api);
    http.start();
  }
}
