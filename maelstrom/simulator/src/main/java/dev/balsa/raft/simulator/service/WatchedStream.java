// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.NullMarked;

/** Remembers whether a stream has thrown, to distinguish a disk fault from a bug of its writer. */
@NullMarked
final class WatchedStream extends OutputStream {
  private interface Call {
    void run() throws IOException;
  }

  private final OutputStream out;
  private boolean hasFailed;

  WatchedStream(OutputStream out) {
    this.out = out;
  }

  boolean hasFailed() {
    return hasFailed;
  }

  @Override
  public void write(int value) throws IOException {
    watch(() -> out.write(value));
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    watch(() -> out.write(bytes, offset, length));
  }

  @Override
  public void flush() throws IOException {
    watch(out::flush);
  }

  @Override
  public void close() throws IOException {
    watch(out::close);
  }

  private void watch(Call call) throws IOException {
    try {
      call.run();
    } catch (IOException | RuntimeException e) {
      hasFailed = true;
      throw e;
    }
  }
}
