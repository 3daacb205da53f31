// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.model.MemberId;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The callbacks of {@link NettyTransport#call}: one request and one reply between two members, for
 * rare operations of the application. The transport never repeats a request.
 *
 * <p><b>Threads.</b> The callbacks run on an event loop and must not block.
 */
@NullMarked
public final class PeerCall {
  /** The largest request or reply, in bytes. */
  public static final int MAX_BYTES = 1 << 20;

  private PeerCall() {}

  /** Serves the calls of other members. */
  public interface Handler {
    /**
     * Handles a request. If this throws, the caller's outcome is unknown.
     *
     * @param from the caller: a member of at least one group of this host
     * @param reply to be called once, by any thread, with at most {@link #MAX_BYTES} bytes
     */
    void onCall(MemberId from, byte[] request, Consumer<byte[]> reply);
  }

  /** How a call ends. Exactly one method is called, once. */
  public interface Outcome {
    /** The peer's handler has replied. */
    void onReply(byte[] reply);

    /** The request was not sent, so it is safe to repeat. */
    void onNotSent(IOException cause);

    /** The request was sent and no reply came: the peer may or may not have acted on it. */
    void onUnknown(IOException cause);
  }
}
