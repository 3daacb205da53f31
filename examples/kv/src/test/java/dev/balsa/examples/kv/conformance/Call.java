// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.conformance;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** One call, whatever its kind: what is sent and what comes back, piece by piece. */
final class Call {
  /** Longer than a member tries to do what it was asked for. */
  private static final long PATIENCE_SECONDS = 12;

  private final MethodDescriptor<Message, Message> method;
  private final ClientCall<Message, Message> call;

  /** Messages, and at last a {@link Status}. */
  private final BlockingQueue<Object> answers = new LinkedBlockingQueue<>();

  Call(Channel channel, MethodDescriptor<Message, Message> method, Metadata headers) {
    this.method = method;
    this.call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Message message) {
            answers.add(message);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            answers.add(status);
          }
        },
        headers);
    call.request(Integer.MAX_VALUE);
  }

  MethodDescriptor<Message, Message> method() {
    return method;
  }

  void send(Message request) {
    call.sendMessage(request);
  }

  void halfClose() {
    call.halfClose();
  }

  void cancel() {
    call.cancel("enough", null);
  }

  /** The next message, or the status with which the call has ended; null if nothing comes. */
  Object next() {
    try {
      return answers.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
