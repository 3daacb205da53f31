// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;

/** Relays connections to a test's server, and can drop the responses. */
final class Relay implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  volatile boolean dropsResponses;

  /** Where new connections go. */
  volatile int backendPort;

  Relay(int port) throws IOException {
    backendPort = port;
    background(
        () -> {
          while (true) {
            Socket client = listener.accept();
            Socket server = new Socket(listener.getInetAddress(), backendPort);
            sockets.addAll(List.of(client, server));
            background(() -> client.getInputStream().transferTo(server.getOutputStream()));
            background(
                () -> {
                  byte[] buffer = new byte[8192];
                  for (int count; (count = server.getInputStream().read(buffer)) > 0; ) {
                    client.getOutputStream().write(buffer, 0, dropsResponses ? 0 : count);
                  }
                  return null;
                });
          }
        });
  }

  private static void background(Callable<?> task) {
    new Thread(new FutureTask<>(task)).start();
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  int port() {
    return listener.getLocalPort();
  }

  int accepted() {
    return sockets.size() / 2;
  }

  void cut() throws IOException {
    listener.close();
    dropConnections();
  }

  void dropConnections() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Override
  public void close() throws IOException {
    cut();
  }
}
