// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.backup.LoggedCommand.Result;
import dev.balsa.raft.backup.replay.Outcome;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the outcomes of one replay on disk, so that the heap does not grow with the log.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class OutcomeFile implements Closeable {
  private static final Result.Kind[] KINDS = Result.Kind.values();

  private final Path file;
  private final DataOutputStream out;
  private long count;

  OutcomeFile(Path file) throws IOException {
    this.file = file;
    this.out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)));
  }

  @SuppressWarnings("EnumOrdinal") // only this process reads the file
  void add(Outcome outcome) throws IOException {
    out.writeLong(outcome.index());
    out.writeLong(outcome.answerIndex());
    write(outcome.request().getBytes(UTF_8));
    out.writeByte(outcome.result().kind().ordinal());
    write(outcome.result().text().getBytes(UTF_8));
    write(outcome.encoded());
    count++;
  }

  private void write(byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  Reader read() throws IOException {
    out.flush();
    return new Reader();
  }

  @Override
  public void close() throws IOException {
    out.close();
  }

  /** Reads the outcomes in the order of their indexes. */
  final class Reader implements Closeable {
    private final DataInputStream in;
    private long left = count;
    private @Nullable Outcome current;

    private Reader() throws IOException {
      in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)));
    }

    /** Null at the end. */
    @Nullable Outcome next() throws IOException {
      current =
          left-- <= 0
              ? null
              : new Outcome(
                  in.readLong(),
                  in.readLong(),
                  text(),
                  new Result(KINDS[in.readByte()], text()),
                  bytes());
      return current;
    }

    /** Null if that entry was no command or raise. The index must never decrease. */
    @Nullable Outcome at(long index) throws IOException {
      while (left > 0 && (current == null || current.index() < index)) {
        var _ = next();
      }
      return current != null && current.index() == index ? current : null;
    }

    private String text() throws IOException {
      return new String(bytes(), UTF_8);
    }

    private byte[] bytes() throws IOException {
      byte[] bytes = new byte[in.readInt()];
      in.readFully(bytes);
      return bytes;
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
