// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.examples.bench.heap.Logins.Login;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Writes logins to a file and reads them into a {@code LinkedHashMap}, as a snapshot or by a
 * hand-written loop. Each method returns its CPU time in nanoseconds, without that of GC.
 */
@NullMarked
final class CodecCosts {
  record State(Map<String, Login> logins) {}

  /** Has no index to rebuild, so that a restore measures only the reading. */
  private static final class Holder extends TypedStateMachine<Long, Long, State> {
    private State state;

    Holder(Map<String, Login> logins) {
      super(Codec.LONG, Codec.LONG, Codec.of(State.class));
      state = new State(logins);
    }

    @Override
    protected Long apply(Long command, long index) {
      throw new UnsupportedOperationException("this machine is not replicated");
    }

    @Override
    protected State state() {
      return state;
    }

    @Override
    protected void restoreState(State state) {
      this.state = state;
    }
  }

  private final Map<String, Login> logins;
  private final Path file;

  CodecCosts(Map<String, Login> logins, Path file) {
    this.logins = logins;
    this.file = file;
  }

  long write(boolean isByHand) throws IOException {
    long before = Usage.cpuNanosOfThisThread();
    try (OutputStream out = Files.newOutputStream(file)) {
      if (isByHand) {
        writeByHand(new DataOutputStream(new BufferedOutputStream(out)));
      } else {
        new Holder(logins).snapshot().writeTo(out);
      }
    }
    return Usage.cpuNanosOfThisThread() - before;
  }

  /** Reads and deletes the file that was written last. */
  long read(boolean isByHand) throws IOException {
    long before = Usage.cpuNanosOfThisThread();
    int count;
    try (InputStream in = Files.newInputStream(file)) {
      count = (isByHand ? readByHand(in) : readSnapshot(in)).size();
    }
    long nanos = Usage.cpuNanosOfThisThread() - before;
    Files.delete(file);
    if (count != logins.size()) {
      throw new BenchException("read " + count + " of " + logins.size() + " logins");
    }
    return nanos;
  }

  private static Map<String, Login> readSnapshot(InputStream in) throws IOException {
    Holder holder = new Holder(Map.of());
    holder.restore(in);
    return holder.state().logins();
  }

  private void writeByHand(DataOutputStream out) throws IOException {
    out.writeInt(logins.size());
    for (Map.Entry<String, Login> entry : logins.entrySet()) {
      Instant end = entry.getValue().end();
      out.writeUTF(entry.getKey());
      out.writeUTF(entry.getValue().user());
      out.writeLong(end.getEpochSecond());
      out.writeInt(end.getNano());
    }
    out.flush();
  }

  private static Map<String, Login> readByHand(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(stream));
    Map<String, Login> read = new LinkedHashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      String token = in.readUTF();
      read.put(token, new Login(in.readUTF(), Instant.ofEpochSecond(in.readLong(), in.readInt())));
    }
    return read;
  }
}
