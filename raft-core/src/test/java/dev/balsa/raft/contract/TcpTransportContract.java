// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.contract;

import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The {@link TransportContract} for a transport over TCP whose addresses are {@code host:port}.
 * Peers connect through loopback proxies, which the tests cut and heal.
 */
public abstract class TcpTransportContract extends TransportContract {
  private record Way(long from, long to, String place) {}

  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private final Map<Way, CuttableProxy> proxies = new ConcurrentHashMap<>();

  /** A transport, not started, that will listen at this loopback {@code host:port}. */
  protected abstract Transport create(String address) throws IOException;

  @Override
  protected Transport create(long id, String place) throws IOException {
    return create("127.0.0.1:" + port(place));
  }

  /** The same at each call, so that a member that comes back is where it was. */
  private int port(String place) throws IOException {
    Integer known = ports.get(place);
    if (known == null) {
      known = FreePorts.port();
      ports.put(place, known);
    }
    return known;
  }

  @Override
  protected String address(long from, long to, String place) throws IOException {
    Way way = new Way(from, to, place);
    CuttableProxy proxy = proxies.get(way);
    if (proxy == null) {
      int port = port(place);
      proxy = new CuttableProxy(() -> port);
      proxies.put(way, proxy);
    }
    return proxy.address();
  }

  @Override
  protected void cut(long from, long to) {
    proxies.forEach(
        (way, proxy) -> {
          if (way.from() == from && way.to() == to) {
            proxy.cut();
          }
        });
  }

  @Override
  protected void heal(long from, long to) {
    proxies.forEach(
        (way, proxy) -> {
          if (way.from() == from && way.to() == to) {
            proxy.heal();
          }
        });
  }

  @Override
  protected void sendGarbage(String place) throws IOException {
    Random random = new Random(1);
    for (int i = 0; i < 100; i++) {
      byte[] garbage = new byte[1 + random.nextInt(2000)];
      random.nextBytes(garbage);
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port(place))) {
        socket.getOutputStream().write(garbage);
        while (socket.getInputStream().read() >= 0) {
          // Wait until the transport closes the connection.
        }
      } catch (SocketException e) {
        // It closed the connection before everything was written.
      }
    }
  }

  @Override
  protected String listenAddress(String place) {
    return "127.0.0.1:" + ports.get(place);
  }

  @Override
  protected void closeNetwork() throws IOException {
    for (CuttableProxy proxy : proxies.values()) {
      proxy.close();
    }
  }
}
