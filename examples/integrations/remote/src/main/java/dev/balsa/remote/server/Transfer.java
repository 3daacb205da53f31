// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.ByteString;
import dev.balsa.remote.proto.BackupChunk;
import io.grpc.stub.ServerCallStreamObserver;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets a thread send or receive the chunks of one call at the client's pace.
 *
 * <p><b>Threads.</b> Created and notified on the call's event loop. One other thread blocks in it.
 */
@NullMarked
final class Transfer {
  /** A client that stalls must not keep an image, and its disk space, for ever. */
  private static final Duration MAX_STALL = Duration.ofMinutes(5);

  private static final int CHUNK_BYTES = 256 << 10;

  /** The budget does not announce free memory. */
  private static final long POLL_MILLIS = 100;

  private final ServerCallStreamObserver<?> call;
  final MeteredCall<?, ?> metered = MeteredCall.current();

  // Guarded by this.
  private final Queue<ByteString> received = new ArrayDeque<>();
  private boolean isInputOver;
  private boolean isEnded;

  Transfer(ServerCallStreamObserver<?> call) {
    this.call = call;
    call.setOnReadyHandler(this::onReady);
    call.setOnCancelHandler(this::onEnd);
    call.setOnCloseHandler(this::onEnd);
  }

  private synchronized void onReady() {
    notifyAll();
  }

  private synchronized void onEnd() {
    isEnded = true;
    notifyAll();
  }

  synchronized void onChunk(ByteString chunk) {
    received.add(chunk);
    notifyAll();
  }

  synchronized void onInputOver() {
    isInputOver = true;
    notifyAll();
  }

  /** The next chunk, or null after the last. Asks the client for one more. */
  @Nullable ByteString receive() throws IOException {
    call.request(1);
    synchronized (this) {
      await(() -> isInputOver || !received.isEmpty());
      return received.poll();
    }
  }

  /** A stream that keeps one chunk in flight. */
  OutputStream sendingTo(ServerCallStreamObserver<BackupChunk> out) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        for (int done = 0; done < length; done += CHUNK_BYTES) {
          int count = Math.min(CHUNK_BYTES, length - done);
          await(() -> call.isReady() && metered.tryReserve(count));
          ByteString data = ByteString.copyFrom(bytes, offset + done, count);
          out.onNext(BackupChunk.newBuilder().setData(data).build());
        }
      }
    };
  }

  private synchronized void await(BooleanSupplier condition) throws IOException {
    long start = System.nanoTime();
    while (!isEnded) {
      if (condition.getAsBoolean()) {
        return;
      } else if (System.nanoTime() - start > MAX_STALL.toNanos()) {
        throw new IOException(
            "no data has moved for %s minutes; check the client, and the server's memoryBytes"
                .formatted(MAX_STALL.toMinutes()));
      }
      try {
        wait(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
    throw new IOException("the call was cancelled");
  }
}
