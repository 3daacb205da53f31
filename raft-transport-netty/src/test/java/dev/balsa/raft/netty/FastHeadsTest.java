// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec.Envelope;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.wire.EnvelopeReader;
import dev.balsa.raft.netty.wire.EnvelopeWriter;
import dev.balsa.raft.netty.wire.FastHeadReader;
import dev.balsa.raft.netty.wire.FastHeadWriter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

/** The generated code, which every release reads and writes with, is the reference. */
class FastHeadsTest {
  @Provide
  Arbitrary<Message> common() {
    return Arbitraries.of(
            MessageType.APPEND_ENTRIES,
            MessageType.APPEND_ENTRIES_RESPONSE,
            MessageType.HEARTBEAT,
            MessageType.HEARTBEAT_RESPONSE,
            MessageType.PROPOSE,
            MessageType.PROPOSE_RESPONSE)
        .flatMap(Messages::ofType)
        .filter(m -> !(m instanceof ProposeResponse answer) || answer.result().isAccepted());
  }

  @Property
  void commonMessagesHaveTheGeneratedBytesAndAreNotDeclined(
      @ForAll long group, @ForAll("common") Message message) {
    assertRoundTrip(group, message);
  }

  @Test
  void theLongestHeadFits() {
    MemberId member = new MemberId(-1, -1);
    Route route = new Route(member, member, new Founding(-1, Long.MAX_VALUE), true);
    EntryId prev = new EntryId(Long.MAX_VALUE, 1L << 62);
    List<Entry> entries =
        LongStream.rangeClosed(1, EnvelopeReader.MAX_PAYLOADS)
            .mapToObj(i -> new EntryId(Long.MAX_VALUE, prev.index() + i))
            .map(id -> Entry.of(id, EntryType.NORMAL, new byte[1]))
            .toList();
    assertRoundTrip(-1, new AppendEntries(route, -1, prev, entries, -1));
  }

  @Property(tries = 2_000)
  void whatIsReadFromAnAlteredFrameIsWhatTheGeneratedCodeReads(
      @ForAll("common") Message message, @ForAll Random random) throws Exception {
    byte[] head = EnvelopeWriter.envelope(1, message).toByteArray();
    byte[] payloads = payloadBytes(message);
    for (int i = 0; i < 50; i++) {
      boolean altersHead = payloads.length == 0 || random.nextInt(5) > 0;
      byte[] newHead = altersHead ? altered(head, random) : head;
      byte[] newPayloads = altersHead ? payloads : altered(payloads, random);
      Envelope read = FastHeadReader.read(newHead, 0, ByteBuffer.wrap(newPayloads));
      if (read != null) {
        Wire.Envelope parsed = Wire.Envelope.parseFrom(newHead);
        ByteBuffer rest = ByteBuffer.wrap(newPayloads);
        assertSame(read, parsed.getGroup(), EnvelopeReader.message(parsed, rest));
        assertThat(rest.remaining()).isZero();
      }
    }
  }

  /** A field that is added to one of these must also be added to the fast reader and writer. */
  @Test
  void theSchemaHasNoFieldThatTheFastCodeLeavesOut() {
    assertThat(Wire.Envelope.getDescriptor().getFields())
        .filteredOn(field -> field.getContainingOneof() == null)
        .extracting(FieldDescriptor::getNumber)
        .containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9);
    assertThat(
            Stream.of(
                    Wire.AppendEntries.getDescriptor(),
                    Wire.AppendEntriesResponse.getDescriptor(),
                    Wire.Heartbeat.getDescriptor(),
                    Wire.HeartbeatResponse.getDescriptor(),
                    Wire.Propose.getDescriptor(),
                    Wire.ProposeResponse.getDescriptor())
                .map(Descriptor::getFields)
                .map(List::size))
        .containsExactly(7, 4, 4, 3, 4, 6);
  }

  private static void assertRoundTrip(long group, Message message) {
    byte[] head = FastHeadWriter.write(group, message, payloads(message).size(), 0);
    assertThat(head).isEqualTo(EnvelopeWriter.envelope(group, message).toByteArray());
    Envelope read = FastHeadReader.read(head, 0, ByteBuffer.wrap(payloadBytes(message)));
    assertThat(read).isNotNull();
    assertSame(read, group, message);
  }

  /** By their encodings, because a Propose does not compare its arrays. */
  private static void assertSame(Envelope read, long group, Message expected) {
    assertThat(EnvelopeWriter.envelope(read.group(), read.message()))
        .isEqualTo(EnvelopeWriter.envelope(group, expected));
    assertThat(Arrays.mismatch(payloadBytes(read.message()), payloadBytes(expected))).isEqualTo(-1);
  }

  private static byte[] altered(byte[] bytes, Random random) {
    int at = random.nextInt(bytes.length);
    byte[] copy = bytes.clone();
    switch (random.nextInt(5)) {
      case 0 -> copy[at] = (byte) random.nextInt();
      case 1 -> copy[at] = (byte) (copy[at] ^ (1 << random.nextInt(8)));
      case 2 -> copy[at] = (byte) (copy[at] + (random.nextBoolean() ? 1 : -1));
      case 3 -> copy = Arrays.copyOf(bytes, at);
      default -> copy = Arrays.copyOf(bytes, bytes.length + 1);
    }
    return copy;
  }

  private static List<byte[]> payloads(Message message) {
    if (message instanceof AppendEntries append) {
      return append.entries().stream().map(Entry::data).toList();
    }
    return message instanceof Propose propose ? propose.payloads() : List.of();
  }

  private static byte[] payloadBytes(Message message) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    payloads(message).forEach(all::writeBytes);
    return all.toByteArray();
  }
}
