// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.NativeLong;
import dev.balsa.raft.util.TemporaryDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reports readiness to systemd, as sd_notify(3) does.
 *
 * <p>The JDK has no Unix datagram sockets, and by default systemd accepts the message only from the
 * service's main process. So this calls the C library, which is loaded only under systemd.
 */
@NullMarked
final class SystemdNotifier {
  static final int AF_UNIX = 1;
  static final int SOCK_DGRAM = 2;
  private static final int MAX_PATH_BYTES = 107;
  private static final String JNA_DIRECTORY = "jna.tmpdir";

  private SystemdNotifier() {}

  /**
   * Sends {@code READY=1} from a thread of its own, and logs a failure.
   *
   * @param socket the value of {@code NOTIFY_SOCKET}; null or empty to do nothing
   * @param dataDirectory where JNA's native library is unpacked while it loads
   */
  static void notifyReady(@Nullable String socket, Path dataDirectory) {
    if (socket == null || socket.isEmpty()) {
      return;
    }
    Thread sender =
        new Thread(
            () -> {
              try {
                loadJna(dataDirectory);
                send(socket, "READY=1");
              } catch (IOException | LinkageError e) {
                LoggerFactory.getLogger(SystemdNotifier.class)
                    .warn(
                        "cannot notify systemd at {} (NOTIFY_SOCKET): {}; use Type=exec in the unit",
                        socket,
                        e.toString());
              }
            },
            "kv-notify");
    sender.setDaemon(true);
    sender.start();
  }

  /** By itself JNA needs a home or temporary directory that is writable and not noexec. */
  private static synchronized void loadJna(Path dataDirectory) throws IOException {
    if (System.getProperty(JNA_DIRECTORY) == null) {
      try (TemporaryDirectory unpacked = TemporaryDirectory.create(dataDirectory)) {
        System.setProperty(JNA_DIRECTORY, unpacked.path().toString());
        var _ = NativeLibrary.getProcess();
      } finally {
        System.clearProperty(JNA_DIRECTORY);
      }
    }
  }

  static void send(String socket, String message) throws IOException {
    byte[] address = address(socket);
    byte[] bytes = message.getBytes(StandardCharsets.UTF_8);
    int descriptor = call("socket", AF_UNIX, SOCK_DGRAM, 0);
    try {
      call("sendto", descriptor, bytes, new NativeLong(bytes.length), 0, address, address.length);
    } finally {
      call("close", descriptor);
    }
  }

  /** Linux's {@code sockaddr_un}. A leading {@code @} selects the abstract namespace. */
  static byte[] address(String socket) throws IOException {
    byte[] path = socket.getBytes(StandardCharsets.UTF_8);
    if (path.length > MAX_PATH_BYTES || !(socket.startsWith("/") || socket.startsWith("@"))) {
      throw new IOException("expected /PATH or @NAME of at most " + MAX_PATH_BYTES + " bytes");
    }
    if (path[0] == '@') {
      path[0] = 0;
    }
    return ByteBuffer.allocate(Short.BYTES + path.length)
        .order(ByteOrder.nativeOrder())
        .putShort((short) AF_UNIX)
        .put(path)
        .array();
  }

  static int call(String function, Object... arguments) throws IOException {
    int result = NativeLibrary.getProcess().getFunction(function).invokeInt(arguments);
    if (result < 0) {
      throw new IOException(function + " failed with errno " + Native.getLastError());
    }
    return result;
  }
}
