// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.apply.SnapshotInput;
import dev.balsa.raft.node.snapshot.SnapshotOutput;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** The streams that a state machine writes its snapshot to and restores it from. */
class SnapshotStreamsTest {
  /** Like a snapshot file, it takes nothing once closed. It may fail one write. */
  private static final class Sink extends OutputStream {
    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    boolean failsOnce;

    @Override
    public void write(int b) throws IOException {
      if (failsOnce) {
        failsOnce = false;
        throw new IOException("No space left on device");
      }
      bytes.write(b);
    }

    @Override
    public void close() {
      throw new AssertionError("closing would abandon the snapshot");
    }
  }

  /** Returns at most 100 bytes at a time, and fails from {@code failsAt} on. */
  private static final class Source implements SnapshotStore.Source {
    private final byte[] bytes;
    private final int failsAt;

    Source(byte[] bytes, int failsAt) {
      this.bytes = bytes;
      this.failsAt = failsAt;
    }

    @Override
    public SnapshotMetadata snapshot() {
      return SnapshotMetadata.bootstrap(Members.of("1=a").membership());
    }

    @Override
    public long size() {
      return bytes.length;
    }

    @Override
    public long digest() {
      return 0;
    }

    @Override
    public int read(long position, byte[] buffer, int offset, int length) throws IOException {
      if (position >= failsAt) {
        throw new IOException("corrupt chunk");
      }
      return new ByteArrayInputStream(bytes, (int) position, 100).read(buffer, offset, length);
    }

    @Override
    public void close() {
      throw new AssertionError("the source is not the state machine's to close");
    }
  }

  private interface Restore {
    void from(InputStream in) throws IOException;
  }

  private final Sink sink = new Sink();

  private byte[] write(StateMachine.Snapshot view) throws IOException {
    SnapshotOutput.write(view, sink, () -> false);
    return sink.bytes.toByteArray();
  }

  private static void restore(byte[] bytes, int failsAt, Restore restore) throws IOException {
    StateMachine<Void> machine =
        new StateMachine<>() {
          @Override
          public void apply(Batch<Void> batch) {
            throw new AssertionError("only restored");
          }

          @Override
          public Snapshot snapshot() {
            throw new AssertionError("only restored");
          }

          @Override
          public void restore(InputStream in) throws IOException {
            restore.from(in);
          }
        };
    SnapshotInput.restore(machine, new Source(bytes, failsAt));
  }

  @Test
  void wrappersMayCloseTheStreamRepeatedly() throws Exception {
    byte[] bytes =
        write(
            out -> {
              try (GZIPOutputStream zip = new GZIPOutputStream(out);
                  DataOutputStream data = new DataOutputStream(zip);
                  ObjectOutputStream objects = new ObjectOutputStream(data)) {
                objects.writeUTF("state");
              }
              out.flush();
              out.close();
            });
    restore(
        bytes,
        Integer.MAX_VALUE,
        in -> {
          try (ObjectInputStream objects = new ObjectInputStream(new GZIPInputStream(in))) {
            assertThat(objects.readUTF()).isEqualTo("state");
          }
          in.close();
        });
  }

  @Test
  void aSwallowedWriteFailureFailsTheSnapshot() {
    sink.failsOnce = true;
    assertThatThrownBy(() -> write(out -> new PrintStream(out).write(new byte[20_000], 0, 20_000)))
        .hasMessageContaining("No space left");
  }

  @Test
  void aSwallowedWriteAfterCloseFailsTheSnapshot() {
    StateMachine.Snapshot view =
        out -> {
          out.close();
          new PrintStream(out).write(1);
        };
    assertThatThrownBy(() -> write(view)).hasMessageContaining("the snapshot stream is closed");
  }

  @Test
  void aWriteAfterWriteToHasReturnedIsRefused() throws IOException {
    AtomicReference<OutputStream> kept = new AtomicReference<>();
    assertThat(write(kept::set)).isEmpty();
    assertThatThrownBy(() -> kept.get().write(new byte[20_000])).isInstanceOf(IOException.class);
    assertThat(sink.bytes.size()).isZero();
  }

  @Test
  void theInputKeepsTheContractOfAStream() throws IOException {
    byte[] bytes = new byte[200_000];
    new Random(1).nextBytes(bytes);
    restore(
        bytes,
        Integer.MAX_VALUE,
        in -> {
          assertThat(in.available()).isEqualTo(200_000);
          assertThat(in.skip(150_000)).isEqualTo(150_000);
          in.mark(1);
          assertThat(in.read()).isEqualTo(bytes[150_000] & 0xff);
          in.reset();
          assertThat(in.readNBytes(50_000)).hasSize(50_000).endsWith(bytes[199_999]);
          assertThat(in.available()).isZero();
          assertThat(in.skip(1)).isZero();
          assertThat(in.read(new byte[1], 0, 0)).isZero();
          assertThat(in.read()).isEqualTo(-1);
        });
  }

  @Test
  void allConcatenatedGzipMembersAreRead() throws IOException {
    ByteArrayOutputStream members = new ByteArrayOutputStream();
    for (int i = 0; i < 500; i++) {
      try (GZIPOutputStream zip = new GZIPOutputStream(members)) {
        zip.write(i);
      }
    }
    restore(
        members.toByteArray(),
        Integer.MAX_VALUE,
        in -> assertThat(new GZIPInputStream(in).readAllBytes()).hasSize(500));
  }

  @Test
  void aSwallowedReadFailureFailsTheRestore() {
    Restore swallows = in -> assertThatThrownBy(in::readAllBytes).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> restore(new byte[1000], 500, swallows)).hasMessage("corrupt chunk");
  }
}
