// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Forwards connections to a loopback port. A test can cut them, or drop their responses. When one
 * side closes a connection, the proxy closes the other side.
 */
public final class CuttableProxy implements AutoCloseable {
  private final ServerSocket server;
  private final AtomicInteger accepted = new AtomicInteger();
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile IntSupplier target;
  private volatile boolean cut;
  private volatile boolean dropsResponses;

  /** Forwards to this loopback port. */
  public CuttableProxy(int port) throws IOException {
    this(() -> port);
  }

  /** Leads to the loopback port that {@code target} names at each connection; 0 is nowhere. */
  public CuttableProxy(IntSupplier target) throws IOException {
    this.target = target;
    server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    daemon(this::accept);
  }

  private static void daemon(Runnable task) {
    Thread thread = new Thread(task, "proxy");
    thread.setDaemon(true);
    thread.start();
  }

  public String address() {
    return "127.0.0.1:" + port();
  }

  public int port() {
    return server.getLocalPort();
  }

  /** The number of connections accepted so far. */
  public int accepted() {
    return accepted.get();
  }

  /** Forwards new connections to this loopback port. */
  public void forwardTo(int port) {
    target = () -> port;
  }

  /** While this is on, requests still arrive, but the server's bytes are discarded. */
  public void dropResponses(boolean drops) {
    dropsResponses = drops;
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket near = server.accept();
        accepted.incrementAndGet();
        daemon(() -> connect(near));
      } catch (IOException e) {
        return;
      }
    }
  }

  private void connect(Socket near) {
    try (near;
        Socket far = new Socket()) {
      sockets.add(near);
      sockets.add(far);
      if (cut || target.getAsInt() == 0) {
        return;
      }
      far.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target.getAsInt()));
      daemon(() -> copy(far, near, () -> dropsResponses));
      copy(near, far, () -> false);
    } catch (IOException e) {
      // The connection ends, which is what this is for.
    } finally {
      sockets.remove(near);
    }
  }

  private static void copy(Socket from, Socket to, BooleanSupplier discards) {
    byte[] buffer = new byte[16 << 10];
    try (from;
        to;
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream()) {
      int read = in.read(buffer);
      while (read >= 0) {
        if (!discards.getAsBoolean()) {
          out.write(buffer, 0, read);
        }
        read = in.read(buffer);
      }
    } catch (IOException e) {
      // Likewise.
    }
  }

  /** Ends all connections, and each new one. */
  public void cut() {
    cut = true;
    dropConnections();
  }

  /** Ends all connections, but accepts new ones. */
  public void dropConnections() {
    for (Socket socket : sockets) {
      close(socket);
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // It is closed enough.
    }
  }

  public void heal() {
    cut = false;
  }

  @Override
  public void close() throws IOException {
    server.close();
    cut();
  }
}
