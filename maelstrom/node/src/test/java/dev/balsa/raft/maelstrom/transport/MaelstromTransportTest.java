// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.transport;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.MalformedLineException;
import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class MaelstromTransportTest {
  private static final SnapshotRequest REQUEST =
      new SnapshotRequest(5, new MemberId(2, 0), MemorySnapshot.METADATA.id());

  private final List<Thread> threads = new ArrayList<>();
  private final MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();

  private final BlockingQueue<Message> received = new LinkedBlockingQueue<>();

  /** Of the pieces and questions on the way, those with these numbers are lost. */
  private IntPredicate isLost = number -> false;

  private int carried;
  private MemorySnapshot snapshot;
  private MaelstromTransport fetching;
  private MaelstromTransport serving;

  private void open() throws IOException {
    PipedInputStream toServing = new PipedInputStream(1 << 20);
    PipedInputStream toFetching = new PipedInputStream(1 << 20);
    fetching = new MaelstromTransport("n0", lines(toServing));
    serving = new MaelstromTransport("n1", lines(toFetching));
    fetching.addPeer(2, "n1");
    fetching.start(new LogIdentity(7, new MemberId(1, 10), 1), new Listener());
    serving.start(new LogIdentity(7, new MemberId(2, 20), 1), new Listener());
    carry(toServing, serving);
    carry(toFetching, fetching);
  }

  private Lines lines(PipedInputStream to) throws IOException {
    Lines lines = new Lines(new PipedOutputStream(to));
    start(lines);
    return lines;
  }

  private void carry(PipedInputStream from, MaelstromTransport to) {
    start(
        () -> {
          try (Scanner scanner = new Scanner(from, "UTF-8")) {
            while (scanner.hasNextLine()) {
              Envelope message = Envelope.parse(scanner.nextLine());
              if (!isLost()) {
                to.receive(message);
              }
            }
          } catch (MalformedLineException e) {
            throw new AssertionError(e);
          }
        });
  }

  private synchronized boolean isLost() {
    return isLost.test(carried++);
  }

  private void start(Runnable task) {
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
    threads.add(thread);
  }

  @AfterEach
  void close() {
    fetching.close();
    serving.close();
    threads.forEach(Thread::interrupt);
  }

  private Object fetch(int size) throws Exception {
    snapshot = new MemorySnapshot(size);
    open();
    fetching.fetchSnapshot(REQUEST, receiver);
    return receiver.outcomes.poll(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  @Tag("slow")
  void aSnapshotIsFetchedPieceByPiece() throws Exception {
    assertThat(fetch(300_000)).isEqualTo("complete");
    assertThat(receiver.arrived.toByteArray()).isEqualTo(snapshot.bytes);
    assertThat(receiver.calls)
        .containsExactly("begin 300000 " + Long.toHexString(MemorySnapshot.DIGEST), "commit");
    // The server may still be answering a question that was repeated.
    await("the snapshot is closed", () -> snapshot.open.get() == 0);
  }

  @Test
  void theAnswerToAForwardArrivesNoLaterThanItsEntry() throws Exception {
    isLost = number -> number == 0;
    open();
    Route route = new Route(new MemberId(1, 10), new MemberId(2, 20));
    EntryId id = new EntryId(1, 3);
    Message answer =
        new ProposeResponse(route, 1, new RequestId(1, 1), 1, ProposeResult.accepted(id));
    fetching.send(5, answer);
    for (long index = 2; index <= 3; index++) {
      List<Entry> entries = List.of(Entry.noOp(new EntryId(1, index)));
      fetching.send(5, new AppendEntries(route, 1, new EntryId(1, index - 1), entries, 0));
    }
    assertThat(received.take()).isInstanceOf(AppendEntries.class);
    assertThat(received.take()).isEqualTo(answer);
    assertThat(received.take()).isInstanceOf(AppendEntries.class);
  }

  @Test
  void aPartOfACheckpointIsFetched() throws Exception {
    open();
    fetching.fetchCheckpoint(REQUEST, 100_000, receiver);
    assertThat(receiver.outcomes.poll(DEADLINE_SECONDS, TimeUnit.SECONDS)).isEqualTo("complete");
    assertThat(receiver.arrived.size()).isEqualTo(100_000);
  }

  @Test
  void anEmptySnapshotIsFetched() throws Exception {
    assertThat(fetch(0)).isEqualTo("complete");
  }

  @Test
  void whatIsLostIsAskedForAgain() throws Exception {
    isLost = number -> number < 10 && number % 3 == 1;
    assertThat(fetch(300_000)).isEqualTo("complete");
    assertThat(receiver.arrived.toByteArray()).isEqualTo(snapshot.bytes);
  }

  @Test
  @Tag("slow")
  void whereNobodyAnswersItIsGivenUp() throws Exception {
    isLost = number -> true;
    assertThat(fetch(10)).hasToString("java.io.IOException: no answer to 10 questions");
  }

  @Test
  void aSnapshotThatIsGoneIsAFailure() throws Exception {
    snapshot = null;
    open();
    fetching.fetchSnapshot(new SnapshotRequest(5, new MemberId(2, 0), new EntryId(9, 9)), receiver);
    assertThat(receiver.outcomes.poll(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasToString("java.io.IOException: the snapshot 9/9 is gone");
  }

  @Test
  void aMemberWithoutNameIsAFailure() throws Exception {
    open();
    fetching.fetchSnapshot(new SnapshotRequest(5, new MemberId(3, 0), new EntryId(9, 9)), receiver);
    assertThat(receiver.outcomes.poll(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasToString("java.io.IOException: member 3 has no name here");
  }

  @Test
  void aSinkThatCannotBeWrittenIsAFailure() throws Exception {
    receiver.beforeWrite =
        position -> {
          throw new UncheckedIOException(new IOException("the disk is full"));
        };
    assertThat(fetch(10)).asString().contains("the disk is full");
  }

  @Test
  void aCommitThatFailsIsAFailure() throws Exception {
    receiver.commitFailure = new IOException("the digest is another one");
    assertThat(fetch(10)).isSameAs(receiver.commitFailure);
  }

  @Test
  void closingEndsAFetch() throws Exception {
    isLost = number -> true;
    open();
    fetching.fetchSnapshot(REQUEST, receiver);
    fetching.close();
    assertThat(receiver.outcomes.poll(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasToString("java.io.IOException: the transport is closed");
    fetching.fetchSnapshot(REQUEST, receiver);
    assertThat(receiver.outcomes.poll(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasToString("java.io.IOException: the transport is closed");
  }

  private final class Listener implements Transport.Listener {
    @Override
    public void onMessage(long group, Message message) {
      received.add(message);
    }

    @Override
    public void onUnreachable(long peer) {}

    @Override
    public Transport.RefusedHandshake onHandshake(Transport.Handshake handshake) {
      return null;
    }

    @Override
    public void onRefused(long peer, Transport.RefusedHandshake refused) {}

    @Override
    public SnapshotStore.Source openCheckpoint(long group, EntryId id, long end) {
      return new MemorySnapshot((int) end).source();
    }

    @Override
    public SnapshotStore.Source openSnapshot(long group, EntryId id) {
      return id.equals(MemorySnapshot.METADATA.id()) ? snapshot.source() : null;
    }
  }
}
