// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * The event loops of a transport: its own, which end with it, or those of its owner, which do not.
 *
 * @param group the loops
 * @param isOwn whether they end with the transport
 */
record Loops(EventLoopGroup group, boolean isOwn) {
  // Netty 4.2 deprecates NioEventLoopGroup, but its replacement does not exist in 4.1.
  @SuppressWarnings("deprecation")
  static Loops of(TransportOptions options, ThreadFactory threads) {
    return options.eventLoops != null
        ? new Loops(options.eventLoops, false)
        : new Loops(new NioEventLoopGroup(options.eventLoopThreads, threads), true);
  }

  /** One event loop, whose thread is no daemon. */
  @SuppressWarnings("deprecation")
  static EventLoop single(String name) {
    ThreadFactory threads =
        task -> {
          // Netty's buffer caches need this kind of thread.
          Thread thread = new FastThreadLocalThread(task, name);
          thread.setDaemon(false);
          thread.setPriority(Thread.NORM_PRIORITY);
          return thread;
        };
    // Through the interface, because the class's next() has another return type in Netty 4.1.
    EventLoopGroup group = new NioEventLoopGroup(1, threads);
    return group.next();
  }

  /** A loop that the calling thread can wait for. */
  EventLoop otherThanCurrent() {
    EventLoop next = group.next();
    EventLoop other = next.inEventLoop() ? group.next() : next;
    if (other.inEventLoop()) {
      throw new IllegalStateException(
          "start would wait for the event loop that it runs on (option eventLoops); call it from"
              + " another thread");
    }
    return other;
  }

  /** Whether the calling thread is one of them, which then must not wait for them. */
  boolean isCurrentThread() {
    for (EventExecutor loop : group) {
      if (loop.inEventLoop()) {
        return true;
      }
    }
    return false;
  }

  /** Whether there is one loop, and the calling thread runs it. */
  boolean isOnlyThread() {
    for (EventExecutor loop : group) {
      if (!loop.inEventLoop()) {
        return false;
      }
    }
    return true;
  }

  /** Ends them if they are the transport's own. */
  void shutDown(long seconds) {
    if (isOwn) {
      // No quiet period: nothing new can begin, and nobody should wait for it.
      group.shutdownGracefully(0, seconds, TimeUnit.SECONDS);
    }
  }

  /**
   * Waits until they have ended, or have done what the transport left them to do.
   *
   * @param deadline by {@link System#nanoTime}
   */
  void awaitEnd(long deadline) {
    if (isOwn) {
      group
          .terminationFuture()
          .awaitUninterruptibly(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      return;
    }
    for (EventExecutor loop : group) {
      try {
        loop.submit(() -> {})
            .awaitUninterruptibly(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        // The owner has shut it down, which closed its channels.
      }
    }
  }
}
