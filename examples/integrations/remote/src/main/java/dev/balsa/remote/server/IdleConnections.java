// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The HTTP connections that wait for a request, longest first. At the limit on connections, one of
 * them gives its place to a new caller.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class IdleConnections {
  private final Set<Entry> waiting = new LinkedHashSet<>();

  Entry entryOf(Channel channel) {
    return new Entry(channel);
  }

  /** Returns false if no connection is idle. */
  boolean closeLongest() {
    Entry longest;
    synchronized (waiting) {
      if (waiting.isEmpty()) {
        return false;
      }
      longest = waiting.iterator().next();
      waiting.remove(longest);
      longest.isClosed = true;
    }
    ChannelHandlerContext first = longest.channel.pipeline().firstContext();
    if (first != null) { // it may have closed meanwhile
      var _ = first.close();
    }
    return true;
  }

  /** One connection's place, which only its event loop takes and leaves. */
  final class Entry {
    private final Channel channel;
    private boolean isIdle;

    /** Guarded by {@link #waiting}. */
    private boolean isClosed;

    private Entry(Channel channel) {
      this.channel = channel;
    }

    void begin() {
      if (!isIdle && channel.isActive()) {
        isIdle = true;
        synchronized (waiting) {
          waiting.add(this);
        }
      }
    }

    /** False if it is being closed. A request must then not run, since its answer would be lost. */
    boolean tryResume() {
      if (!isIdle) {
        return true;
      }
      isIdle = false;
      synchronized (waiting) {
        waiting.remove(this);
        return !isClosed;
      }
    }
  }
}
