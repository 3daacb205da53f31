// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.ForwardedChange;
import dev.balsa.examples.kv.proto.ForwardedChangeReply;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.PeerCall;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries membership changes from followers to the leader over the peer port. That needs no client
 * certificate and writes nothing to the log, so a full store or an alarm is not in the way.
 *
 * <p><b>Threads.</b> Any. Callbacks run on the transport's event loop.
 */
@NullMarked
public final class ChangeForwarder {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeForwarder.class);

  private final NettyTransport transport;
  private final Duration timeout;

  public ChangeForwarder(NettyTransport transport, Duration timeout) {
    this.transport = transport;
    this.timeout = timeout;
  }

  /** How a change ends. One method is called, once. */
  interface Result {
    /** The change is committed, and these are the members. */
    void onChanged(List<Member> members);

    /** The status for the client; {@link KvError#TIMED_OUT} if the outcome is unknown. */
    void onFailed(Status status);
  }

  /** Makes forwarded changes, if this member leads. */
  interface Leader {
    /** Makes a change that member {@code from} has received from {@code caller}. */
    void change(MemberId from, @Nullable Caller caller, ForwardedChange change, Result result);
  }

  /**
   * Sends a change to the leader, once.
   *
   * @param retry runs instead of {@code result} if the change was certainly not made
   */
  void forward(
      long leader, @Nullable Caller caller, ForwardedChange change, Result result, Runnable retry) {
    ForwardedChange.Builder request = change.toBuilder();
    if (caller != null) {
      request.setUser(caller.name()).setUserSince(caller.since());
    }
    byte[] bytes = request.build().toByteArray();
    if (bytes.length > PeerCall.MAX_BYTES) {
      result.onFailed(KvError.REQUEST_TOO_LARGE.status());
      return;
    }
    transport.call(
        leader,
        bytes,
        timeout,
        new PeerCall.Outcome() {
          @Override
          public void onReply(byte[] reply) {
            try {
              finish(ForwardedChangeReply.parseFrom(reply), result, retry);
            } catch (InvalidProtocolBufferException e) {
              onUnknown(e);
            }
          }

          @Override
          public void onNotSent(IOException cause) {
            retry.run();
          }

          @Override
          public void onUnknown(IOException cause) {
            // Never retried: the leader may have made the change, or may still make it.
            LOG.warn(
                "the outcome of a membership change is unknown, check the member list: {}",
                cause.getMessage());
            result.onFailed(KvError.TIMED_OUT.status());
          }
        });
  }

  private static void finish(ForwardedChangeReply reply, Result result, Runnable retry) {
    if (reply.getCode() == Status.Code.OK.value()) {
      result.onChanged(reply.getMembersList());
    } else if (reply.getError().equals(KvError.NOT_LEADER.status().getDescription())) {
      retry.run();
    } else {
      result.onFailed(Status.fromCodeValue(reply.getCode()).withDescription(reply.getError()));
    }
  }

  /** Starts to take the changes that other members forward. */
  void serve(Leader leader) {
    transport.serveCalls(
        (from, request, reply) -> {
          Result result = replyingTo(reply);
          try {
            ForwardedChange change = ForwardedChange.parseFrom(request);
            Caller caller =
                change.getUser().isEmpty()
                    ? null
                    : new Caller(change.getUser(), change.getUserSince());
            leader.change(from, caller, change, result);
          } catch (InvalidProtocolBufferException e) {
            result.onFailed(KvError.INVALID_CHANGE.status());
          }
        });
  }

  private static Result replyingTo(Consumer<byte[]> reply) {
    return new Result() {
      @Override
      public void onChanged(List<Member> members) {
        reply.accept(
            ForwardedChangeReply.newBuilder().addAllMembers(members).build().toByteArray());
      }

      @Override
      public void onFailed(Status status) {
        reply.accept(
            ForwardedChangeReply.newBuilder()
                .setCode(status.getCode().value())
                .setError(String.valueOf(status.getDescription()))
                .build()
                .toByteArray());
      }
    };
  }
}
