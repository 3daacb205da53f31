// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.common;

import dev.balsa.raft.spi.InvalidOptionException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The limits and network settings that client and server share. */
@NullMarked
public final class Wire {
  public static final int MAX_BATCH = 1024;
  public static final int MAX_MESSAGE_BYTES = 32 << 20;

  /** What a gRPC message may have beyond its payloads. */
  public static final int ENVELOPE_BYTES = 1 << 20;

  /** A batch of responses is sent when it reaches this size. */
  public static final int RESPONSE_BATCH_BYTES = 64 << 10;

  /** The longest that a server parks a watch. One without a timeout stays at least half of it. */
  public static final Duration MAX_WATCH_TIME = Duration.ofMinutes(2);

  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[([0-9a-fA-F:.]+)]|([\\w.-]+)):(\\d{1,5})");

  private Wire() {}

  /** Parses an address without resolving it. */
  public static InetSocketAddress address(String text) {
    Matcher parts = ADDRESS.matcher(text);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new IllegalArgumentException(
          "an address must be host:port or [IPv6]:port with a port up to 65535, but is '"
              + Failures.oneLine(text)
              + "'");
    }
    return InetSocketAddress.createUnresolved(
        parts.group(1) != null ? parts.group(1) : parts.group(2), Integer.parseInt(parts.group(3)));
  }

  public static EventLoopGroup loops(String name, int threads) {
    return new MultiThreadIoEventLoopGroup(
        threads, new DefaultThreadFactory(name, true), NioIoHandler.newFactory());
  }

  /**
   * Runs a task on a loop. Returns false if the loop has stopped. The task may then have run or
   * not, so what the caller does instead must be harmless after it.
   */
  public static boolean post(EventExecutor loop, Runnable task) {
    try {
      loop.execute(task);
      // Netty checks for a stop before it queues the task, and cannot take the task back. If the
      // loop has stopped in between, the task is neither run nor rejected.
      return !loop.isShutdown();
    } catch (RejectedExecutionException stopped) {
      return false;
    }
  }

  public static int inRange(String name, int value, int max) {
    if (value < 1 || value > max) {
      throw new InvalidOptionException(name, name + " must be 1 to " + max + ", but is " + value);
    }
    return value;
  }

  public static void checkSecurity(
      boolean hasTls, boolean isPlaintext, boolean isLoopback, String address) {
    if (hasTls && isPlaintext) {
      throw new InvalidOptionException(
          "plaintext", "both tls(...) and plaintext() are set; choose one");
    }
    if (!hasTls && !isPlaintext && !isLoopback) {
      throw new InvalidOptionException(
          "tls",
          address
              + " is not a loopback address; set tls(...), or plaintext() on a trusted network");
    }
  }
}
