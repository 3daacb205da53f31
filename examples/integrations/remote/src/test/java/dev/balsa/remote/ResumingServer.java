// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.netty.tls.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/** A TLS server that resumes sessions, as the JDK does by default, and closes each connection. */
public final class ResumingServer implements AutoCloseable {
  /** The creation time of each connection's session. A resumed session keeps its time. */
  public final BlockingQueue<Long> sessions = new LinkedBlockingQueue<>();

  private final SSLServerSocket listener;

  public ResumingServer(Certificates own, String version) throws Exception {
    listener =
        (SSLServerSocket)
            context(own)
                .getServerSocketFactory()
                .createServerSocket(0, 8, InetAddress.getLoopbackAddress());
    listener.setEnabledProtocols(new String[] {version});
    new Thread(this::serve, "resuming-server").start();
  }

  static SSLContext context(Certificates own) throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    return context;
  }

  public int port() {
    return listener.getLocalPort();
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (SSLSocket socket = (SSLSocket) listener.accept()) {
        socket.setHandshakeApplicationProtocolSelector((_, offered) -> "h2");
        socket.startHandshake();
        sessions.add(socket.getSession().getCreationTime());
        // The client reads its ticket before the end of the stream.
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      } catch (IOException e) {
        // the client has left, or the listener is closed
      }
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
