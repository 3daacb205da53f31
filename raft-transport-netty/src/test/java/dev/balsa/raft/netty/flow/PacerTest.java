// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.TooLongFrameException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A pacer and its receiver on a test clock, over a link with an unlimited buffer. */
@Tag("slow")
class PacerTest implements Pacer.Output {
  private static final long MS = 1_000_000;
  private static final int MIB = 1 << 20;
  private static final Route ROUTE = new Route(new MemberId(1, 1), new MemberId(2, 2));

  private record Crossing(long arrival, ByteBuf bytes) {}

  private final Pacer pacer = new Pacer(this, 32 * MIB);
  private final EmbeddedChannel receiver = new EmbeddedChannel(new PacedFrames(8 * MIB));
  private final ArrayDeque<Crossing> frames = new ArrayDeque<>();
  private final ArrayDeque<Crossing> echoes = new ArrayDeque<>();
  private final List<Queued> encoded = new ArrayList<>();
  private final List<Queued> received = new ArrayList<>();
  private long megabits = 5;
  private long roundTripMs = 100;
  private long now;
  private long busyUntil;
  private int dropped;

  @Override
  public int write(Queued message) {
    frame(message.bytes()).writeBytes(encode(message));
    return message.bytes();
  }

  @Override
  public ByteBuf encode(Queued message) {
    encoded.add(message);
    return Unpooled.wrappedBuffer(new byte[message.bytes()]).setInt(0, encoded.size() - 1);
  }

  @Override
  public ByteBuf frame(int length) {
    busyUntil = Math.max(busyUntil, now) + (length + 4) * 8_000L / megabits;
    frames.add(new Crossing(busyUntil + roundTripMs * MS / 2, Unpooled.buffer(length)));
    return frames.getLast().bytes;
  }

  @Override
  public void onDropped() {
    dropped++;
  }

  private void run(long millis) {
    for (long end = now + millis * MS; now < end; now += MS) {
      while (!frames.isEmpty() && frames.peek().arrival <= now) {
        receiver.writeInbound(frames.remove().bytes);
      }
      for (ByteBuf frame; (frame = receiver.readInbound()) != null; frame.release()) {
        Queued message = encoded.get(frame.getInt(0));
        assertThat(frame.readableBytes()).isEqualTo(message.bytes());
        received.add(message);
      }
      for (ByteBuf echo; (echo = receiver.readOutbound()) != null; echo.release()) {
        echoes.add(new Crossing(now + roundTripMs * MS / 2, Unpooled.copiedBuffer(echo)));
      }
      while (!echoes.isEmpty() && echoes.peek().arrival <= now) {
        pacer.onReceived(echoes.remove().bytes, now);
      }
      while (pacer.sendNext(now)) {
        // Until the window is full.
      }
    }
  }

  private Queued send(long group, Message message, int bytes) {
    Queued queued = new Queued(group, message, bytes);
    pacer.add(queued, now);
    return queued;
  }

  private List<Queued> append(long group, int count, int bytes) {
    List<Queued> sent = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      List<Entry> entries = List.of(Entry.noOp(new EntryId(1, i + 1)));
      sent.add(send(group, new AppendEntries(ROUTE, 1, new EntryId(1, i), entries, 0), bytes));
    }
    return sent;
  }

  private long millisUntil(Queued message) {
    long start = now;
    for (int seen = received.size(); !received.subList(seen, received.size()).contains(message); ) {
      assertThat(now - start).isLessThan(60_000 * MS);
      seen = received.size();
      run(1);
    }
    return (now - start) / MS;
  }

  private long heartbeatMillis() {
    return millisUntil(send(0, new Heartbeat(ROUTE, 1, EntryId.ZERO, 0, true), 60));
  }

  private List<Queued> receivedOf(long group) {
    return received.stream().filter(message -> message.group() == group).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "5,100,3,4000000",
    "5,2,11,1000000",
    "5,300,2000,5500",
    "1,100,1,4000000",
    "50,150,30,1000000"
  })
  void aBacklogFillsTheLinkAndHeartbeatsPassIt(int rate, int delay, int count, int bytes) {
    megabits = rate;
    roundTripMs = delay;
    List<Queued> sent = append(1, count, bytes);
    while (receivedOf(1).size() < count) {
      assertThat(heartbeatMillis()).isLessThan(rate == 1 ? 700 : 500);
      assertThat(now).isLessThan((long) (1.2 * count * bytes * 8_000 / rate));
    }
    assertThat(receivedOf(1)).isEqualTo(sent);
  }

  @Test
  void aGroupDoesNotWaitForTheBacklogOfOthers() {
    append(1, 3, 4 * MIB);
    append(2, 3, 4 * MIB);
    run(1_000);
    assertThat(millisUntil(append(3, 100, 200).get(99))).isLessThan(600);
    assertThat(millisUntil(append(3, 1, 50_000).get(0))).isLessThan(800);
  }

  @ParameterizedTest
  @CsvSource({"200,50000", "7,2000000"})
  void groupsThatWaitForASlotOrForMemoryGetTheirTurn(int groups, int bytes) {
    megabits = 20;
    for (int group = 1; group <= groups; group++) {
      append(group, 2, bytes);
    }
    run(10_000);
    assertThat(received.stream().map(Queued::group).distinct()).hasSize(groups);
  }

  @Test
  void incompleteMessagesAreBoundedTogether() {
    IntConsumer begin =
        slot ->
            receiver.writeInbound(
                Unpooled.buffer().writeByte(PacedFrames.PART).writeByte(slot).writeZero(6 * MIB));
    begin.accept(0);
    begin.accept(1);
    assertThatThrownBy(() -> begin.accept(2)).hasMessageContaining("the limit is " + 16 * MIB);
    receiver.finishAndReleaseAll();
  }

  @Test
  void theWindowOfAFastLinkExpiresWhileItIsIdle() {
    megabits = 1_000;
    millisUntil(append(1, 20, MIB).get(19));
    run(500);
    megabits = 5;
    append(1, 1, 4 * MIB);
    run(1);
    assertThat(heartbeatMillis()).isLessThan(200);
  }

  @ParameterizedTest
  @CsvSource({"220", "420"})
  void aProbeDoesNotKeepTheWindowOfAnIdleLinkOpen(int probeMillis) {
    megabits = 100;
    roundTripMs = 300;
    millisUntil(append(1, 20, MIB).get(19));
    run(probeMillis);
    pacer.probe(now);
    run(700 - probeMillis);
    megabits = 5;
    append(1, 1, 4 * MIB);
    run(1);
    assertThat(heartbeatMillis()).isLessThan(400);
  }

  @ParameterizedTest
  @CsvSource({"50,1,4", "300,1,4", "300,16,4", "600,1,3", "600,16,3"})
  void aBurstCrossesAFarLinkInAFewRoundTrips(int delay, int groups, int roundTrips) {
    megabits = 10_000;
    roundTripMs = delay;
    for (int burst = 1; burst <= 2; burst++) {
      pacer.probe(now);
      run(1_000);
      for (int group = 1; group <= groups; group++) {
        append(group, 1, 4 * MIB / groups);
      }
      run((long) roundTrips * delay);
      assertThat(received).hasSize(burst * groups);
      run(3_000);
    }
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aPauseOfTheReceiverIsNotTakenForAFarAndFastLink(boolean isProbed) {
    megabits = 2;
    roundTripMs = 40;
    if (isProbed) {
      pacer.probe(now);
    }
    run(1_000);
    append(1, 1, 4 * MIB);
    run(1);
    now += 500 * MS;
    run(50);
    assertThat(heartbeatMillis()).isLessThan(500);
  }

  @Test
  void norAreTwoPausesInARow() {
    megabits = 2;
    roundTripMs = 40;
    for (int pause : new int[] {0, 500}) {
      pacer.probe(now);
      now += pause * MS;
      run(50);
    }
    append(1, 1, 4 * MIB);
    run(1);
    now += 500 * MS;
    run(50);
    assertThat(heartbeatMillis()).isLessThan(500);
  }

  @Test
  void aBurstOnTopOfSteadyTrafficOpensTheWindowToo() {
    megabits = 10_000;
    roundTripMs = 600;
    for (int i = 0; i < 150; i++) {
      append(2, 1, 10_000);
      run(20);
    }
    assertThat(millisUntil(append(1, 1, 4 * MIB).get(0))).isLessThan(2_000);
  }

  @ParameterizedTest
  @CsvSource({"1,300", "5,300", "5,600", "20,600"})
  void aFarLinkThatHasBecomeSlowLeavesNoLongGapBetweenHeartbeats(int rate, int delay) {
    megabits = 1_000;
    roundTripMs = delay;
    millisUntil(append(1, 4, MIB).get(3));
    run(3L * delay);
    megabits = rate;
    append(1, 3, 4 * MIB);
    long previous = now + delay * MS / 2;
    for (int i = 0; i < 50; i++) {
      run(100);
      send(0, new Heartbeat(ROUTE, 1, EntryId.ZERO, 0, true), 60);
      long arrival = frames.getLast().arrival;
      assertThat((arrival - previous) / MS).isLessThan(750);
      previous = arrival;
    }
  }

  @Test
  void theWindowRecoversWhenTheRouteGetsLonger() {
    megabits = 10;
    roundTripMs = 2;
    Queued last = append(1, 20, MIB).get(19);
    run(1_000);
    roundTripMs = 300;
    assertThat(millisUntil(last)).isLessThan(20_000);
  }

  @Test
  void aFullQueueCutsTheLongestBacklogUntilItsLeaderProbes() {
    megabits = 200;
    Message probe = new AppendEntries(ROUTE, 1, new EntryId(1, 99), List.of(), 0);
    List<Queued> longest = append(1, 30, MIB);
    List<Queued> other = append(2, 4, MIB);
    send(1, probe, 60);
    send(2, probe, 60);
    assertThat(dropped).isEqualTo(3);
    run(3_000);
    append(1, 1, 100);
    run(200);
    assertThat(receivedOf(1)).isEqualTo(longest.subList(0, 28));
    assertThat(receivedOf(2)).isEqualTo(other);

    assertThat(millisUntil(send(1, probe, 60))).isLessThan(100);
    assertThat(millisUntil(append(1, 1, 100).get(0))).isLessThan(100);
  }

  @Test
  void aFullQueueDropsAppendsBeforeForwardedCommands() {
    for (int i = 1; i <= 20; i++) {
      send(1, new Propose(ROUTE, 1, new RequestId(1, i), List.of(new byte[1])), MIB);
    }
    append(2, 15, MIB);
    assertThat(dropped).isEqualTo(3);
    assertThat(pacer.forwardedBytes()).isEqualTo(20 * MIB);
  }

  @Test
  void partsAreCheckedAgainstTheLimits() {
    ByteBuf badSlot = Unpooled.buffer().writeByte(PacedFrames.PART).writeByte(-4);
    assertThatThrownBy(() -> receiver.writeInbound(badSlot)).hasMessageContaining("slot -4");

    append(1, 1, 8 * MIB + 1);
    assertThatThrownBy(() -> run(20_000)).isInstanceOf(TooLongFrameException.class);
    receiver.finishAndReleaseAll();
  }
}
