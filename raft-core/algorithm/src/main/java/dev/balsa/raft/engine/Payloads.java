// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Copies the values that cross the core's API, so that a caller shares no array with the log.
 * Payloads are the only mutable part of these values; one without a payload is returned as it is.
 */
@NullMarked
public final class Payloads {
  private Payloads() {}

  /** An immutable list of copies. */
  public static List<byte[]> copyCommands(List<byte[]> commands) {
    return map(commands, byte[]::clone);
  }

  /** An immutable list of entries with copied payloads. */
  public static List<Entry> copyEntries(List<Entry> entries) {
    return map(entries, Payloads::copy);
  }

  /** Keeps the checksum, so that a corrupt payload stays detectable. */
  private static Entry copy(Entry entry) {
    return new Entry(entry.id(), entry.type(), entry.data().clone(), entry.crc());
  }

  /** An equivalent message with copied payloads. */
  public static Message copy(Message message) {
    if (message instanceof AppendEntries append) {
      List<Entry> entries = copyEntries(append.entries());
      return new AppendEntries(
          append.route(), append.term(), append.prev(), entries, append.commit());
    }
    if (message instanceof Propose propose) {
      List<byte[]> commands = copyCommands(propose.payloads());
      return new Propose(propose.route(), propose.term(), propose.first(), commands);
    }
    return message;
  }

  /** An equivalent Ready whose parts share no payload with the log or with each other. */
  public static Ready copy(Ready ready) {
    return new Ready(
        ready.number(),
        map(ready.messages(), Payloads::copy),
        copy(ready.persist()),
        // Votes and acknowledgements, which have no payloads.
        ready.messagesAfterPersist(),
        copyEntries(ready.committed()),
        ready.extras());
  }

  private static Persist copy(Persist persist) {
    if (persist.entries().isEmpty()) {
      return persist;
    }
    return new Persist(
        persist.reset(),
        copyEntries(persist.entries()),
        persist.hardState(),
        persist.compaction(),
        persist.mustSync());
  }

  /** An equivalent event with copied payloads. */
  public static TraceEvent copy(TraceEvent event) {
    if (event instanceof TraceEvent.Appended appended) {
      return new TraceEvent.Appended(copy(appended.entry()));
    }
    if (event instanceof TraceEvent.Received received) {
      return new TraceEvent.Received(copy(received.message()));
    }
    if (event instanceof TraceEvent.Sent sent) {
      return new TraceEvent.Sent(copy(sent.message()), sent.afterPersist());
    }
    return event;
  }

  private static <T> List<T> map(List<T> values, UnaryOperator<T> copy) {
    return values.isEmpty() ? List.of() : values.stream().map(copy).toList();
  }
}
