// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Large values are copied no more than isolation needs, and their bytes do not depend on that. */
class LargeCommandsTest {
  private static final int SIZE = 100_000;

  @SuppressWarnings("ArrayRecordComponent")
  record Document(String key, byte[] image, String text, long version) {}

  private static final Codec<Document> DOCUMENTS = Codec.of(Document.class);
  private static final Document DOCUMENT =
      new Document("key", random(SIZE / 2), "x".repeat(SIZE / 2), 7);

  /** Returns the very array that it is given. */
  private static final class Identity implements Codec<byte[]> {
    @Override
    public void write(byte[] value, DataOutputStream out) throws IOException {
      out.write(value);
    }

    @Override
    public byte[] read(DataInputStream in) {
      throw new AssertionError("decode is overridden");
    }

    @Override
    public byte[] decode(byte[] bytes) {
      return bytes;
    }
  }

  private static final class Machine<C> extends TypedStateMachine<C, Long, Long> {
    private final Consumer<C> onCommand;
    private long lastIndex;

    Machine(Codec<C> commands, Consumer<C> onCommand) {
      super(commands, Codec.LONG, Codec.LONG);
      this.onCommand = onCommand;
    }

    @Override
    protected Long apply(C command, long index) {
      onCommand.accept(command);
      return index;
    }

    @Override
    protected Long state() {
      return 0L;
    }

    @Override
    protected void restoreState(Long state) {}

    long open() {
      return applyEntry(Operation.CODEC.encode(new Operation.Open())).openedSession;
    }

    /** Passes the array itself, as the host does. */
    Applied<Long> applyEntry(byte[] entry) {
      long index = ++lastIndex;
      AtomicReference<Applied<Long>> applied = new AtomicReference<>();
      apply(
          new StateMachine.Batch<>() {
            @Override
            public int size() {
              return 1;
            }

            @Override
            public long index(int position) {
              return index;
            }

            @Override
            public byte[] command(int position) {
              return entry;
            }

            @Override
            public boolean isAwaited(int position) {
              return true;
            }

            @Override
            public void result(int position, Applied<Long> result) {
              applied.set(result);
            }
          });
      return applied.get();
    }
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private static byte[] inSession(long session, long sequence, long acknowledged, byte[] payload) {
    return Operation.CODEC.encode(
        new Operation.Sequenced(session, sequence, acknowledged, payload));
  }

  /** The bytes that a call allocates once its classes are loaded, as a multiple of the size. */
  private static double copiesIn(Callable<?> call) throws Exception {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 3; i++) {
      long before = threads.getCurrentThreadAllocatedBytes();
      call.call();
      least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
    }
    return (double) least / SIZE;
  }

  static Stream<Codec<byte[]>> arrayCodecs() {
    return Stream.of(
        Codec.BYTES,
        Codec.of(byte[].class),
        Codec.<byte[]>of((value, out) -> out.write(value), DataInputStream::readAllBytes),
        new Identity());
  }

  @ParameterizedTest
  @MethodSource("arrayCodecs")
  void applyMayChangeItsArrayWithoutChangingTheLogOrARetry(Codec<byte[]> codec) {
    for (int size : new int[] {100, SIZE}) {
      byte[] value = random(size);
      Machine<byte[]> machine =
          new Machine<>(
              codec,
              command -> {
                assertThat(command).isEqualTo(value).isNotSameAs(value);
                Arrays.fill(command, (byte) 0);
              });
      byte[] payload = codec.encode(value);
      Operation.Keyed keyed = new Operation.Keyed("key", payload);
      for (Operation operation :
          List.of(
              new Operation.Plain(payload),
              new Operation.Sequenced(machine.open(), 1, 0, payload),
              Operation.owned(
                  new Session.Owner(7, 50, false).stored(), new Operation.Fenced(0, keyed)))) {
        byte[] entry = Operation.CODEC.encode(operation);
        byte[] logged = entry.clone();

        assertThat(machine.applyEntry(entry).isDuplicate()).isFalse();

        assertThat(entry).isEqualTo(logged);
        assertThat(machine.applyEntry(logged).isDuplicate())
            .isEqualTo(!(operation instanceof Operation.Plain));
      }
    }
  }

  /** Only a string with U+FFFD is decoded a second time, to find out whether it is malformed. */
  @ParameterizedTest
  @ValueSource(ints = {0, SIZE})
  void aStringWithTheReplacementCharacterIsDecodedFromItsOwnBytes(int length) throws IOException {
    String text = "x".repeat(length) + "\uFFFD.";
    // The bytes around the string are valid UTF-8 in the first document, and not in the second.
    for (byte other : new byte[] {'a', (byte) 0xff}) {
      List<Document> applied = new ArrayList<>();
      Machine<Document> machine = new Machine<>(DOCUMENTS, applied::add);
      Document document = new Document("\uFFFD", new byte[] {other}, text, other);
      byte[] payload = DOCUMENTS.encode(document);

      machine.applyEntry(inSession(machine.open(), 1, 0, payload));
      machine.applyEntry(Operation.CODEC.encode(new Operation.Keyed("key\uFFFD", payload)));
      applied.add(DOCUMENTS.decode(payload));

      assertThat(applied)
          .hasSize(3)
          .allSatisfy(each -> assertThat(each).usingRecursiveComparison().isEqualTo(document));
    }
  }

  @Test
  void applyingACommandCopiesItOnce() throws Exception {
    Machine<Document> machine = new Machine<>(DOCUMENTS, command -> {});
    byte[] payload = DOCUMENTS.encode(DOCUMENT);
    long session = machine.open();
    for (Operation operation :
        List.of(
            new Operation.Plain(payload),
            new Operation.Keyed("key", payload),
            new Operation.Sequenced(session, 1, 0, payload))) {
      byte[] entry = Operation.CODEC.encode(operation);
      assertThat(copiesIn(() -> machine.applyEntry(entry))).isBetween(1.0, 1.1);
    }
  }

  @Test
  void encodingCopiesALastArrayOnceAndAnyOtherTwice() throws Exception {
    byte[] value = random(SIZE);
    assertThat(copiesIn(() -> Codec.BYTES.encode(value))).isLessThan(1.1);
    Document document = new Document("key", value, "text", 7);
    assertThat(copiesIn(() -> DOCUMENTS.encode(document))).isLessThan(2.2);
  }

  @Test
  void anyMixOfWritesGivesTheBytesOfAPlainStream() {
    Random random = new Random(1);
    byte[] source = random(40_000);
    Encoding.Output out = new Encoding.Output();
    for (int round = 0; round < 300; round++) {
      out = round % 3 == 0 ? new Encoding.Output() : out;
      ByteArrayOutputStream expected = new ByteArrayOutputStream();
      for (int writes = random.nextInt(12); writes > 0; writes--) {
        int length = random.nextInt(1 << random.nextInt(16));
        out.write(source, writes, length);
        expected.write(source, writes, length);
        if (random.nextBoolean()) {
          out.write(writes);
          expected.write(writes);
        }
      }
      assertThat(out.size()).isEqualTo(expected.size());
      assertThat(round % 3 == 2 ? out.finish() : out.drain()).isEqualTo(expected.toByteArray());
    }
  }

  @Test
  void aLengthBeyondTheInputIsRefusedBeforeItIsAllocated() {
    for (int length : new int[] {11, Integer.MAX_VALUE}) {
      byte[] bytes = ByteBuffer.allocate(14).putInt(length).array();
      for (Codec<?> codec : List.of(Codec.BYTES, Codec.STRING)) {
        assertThatThrownBy(() -> codec.decode(bytes))
            .isInstanceOf(EOFException.class)
            .hasMessage("expected " + length + " bytes, found 10");
      }
    }
  }

  @Test
  void idleSessionsKeepBoundedBytesAndStillRecognizeRetries() {
    List<Machine<byte[]>> groups = new ArrayList<>();
    List<WeakReference<byte[]>> entries = new ArrayList<>();
    byte[] payload = Codec.BYTES.encode(random(SIZE));
    for (long bytes = 0; bytes < 2 * Fingerprint.MAX_DEFERRED_BYTES; bytes += SIZE) {
      Machine<byte[]> group = new Machine<>(Codec.BYTES, command -> {});
      byte[] entry = inSession(group.open(), 1, 0, payload);
      group.applyEntry(entry);
      groups.add(group);
      entries.add(new WeakReference<>(entry));
    }

    System.gc();

    long kept = entries.stream().filter(entry -> entry.get() != null).count();
    assertThat(kept * SIZE).isBetween(1L, Fingerprint.MAX_DEFERRED_BYTES);
    byte[] other = payload.clone();
    other[SIZE] ^= 1;
    for (Machine<byte[]> group : List.of(groups.get(0), groups.get(groups.size() - 1))) {
      assertThat(group.applyEntry(inSession(1, 1, 0, payload)).isDuplicate()).isTrue();
      assertThat(group.applyEntry(inSession(1, 1, 0, other)).rejection.reason())
          .isEqualTo(Reason.COMMAND_MISMATCH);
    }
  }

  @Test
  void theStoredFingerprintIsThatOfTheCommandAlone() {
    Machine<byte[]> machine = new Machine<>(Codec.BYTES, command -> {});
    byte[] payload = Codec.BYTES.encode(random(SIZE));
    long session = machine.open();
    machine.applyEntry(inSession(session, 1, 0, payload));

    byte[] row = machine.table.rows.get(SessionRows.resultKey(session, 1));

    assertThat(Arrays.copyOfRange(row, 16, 32))
        .isEqualTo(Arrays.copyOf(Sha256.newDigest().digest(payload), 16));
  }
}
