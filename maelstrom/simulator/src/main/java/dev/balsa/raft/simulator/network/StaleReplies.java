// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.Transport;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Answers a request at once with the reply to a similar request of an earlier term or an earlier
 * run, as a peer's delayed message would. Random replays hardly ever meet the request that they
 * could be taken for.
 */
@NullMarked
public final class StaleReplies {
  /** Rounds and request numbers start again in each term or run, so only low ones recur. */
  private static final long MAX_NUMBER = 64;

  private static final int RECENT_FRAMES = 32;
  private static final long MAX_REPLAY_NANOS = 300_000_000;
  private static final long MAX_HELD_NANOS = 8_000_000_000L;

  private record Sent(MessageType type, Frame frame) {}

  private record Key(long group, long asker, long peer, MessageType request, long number) {}

  private record Reply(Frame frame, long term, int boot) {}

  private final SimulatedNetwork network;
  private final SeededRandom chance;
  private final Map<Key, Reply> replies = new LinkedHashMap<>();
  private final Map<List<Long>, Transport.Handshake> handshakes = new LinkedHashMap<>();

  /** By further group: its latest frames. */
  private final Map<Long, ArrayDeque<Sent>> recent = new LinkedHashMap<>();

  private boolean isOn;
  private boolean holdsBack;

  StaleReplies(SimulatedNetwork network, SeededRandom chance) {
    this.network = network;
    this.chance = chance;
  }

  /** Starts or ends the fault. */
  public void set(boolean on) {
    isOn = on;
  }

  /** Starts or ends the fault in which requests and their replies arrive seconds late. */
  public void holdBack(boolean on) {
    holdsBack = on;
  }

  boolean holdsBack() {
    return holdsBack;
  }

  /** Returns whether the frame will arrive late, and must not be sent now. */
  boolean maybeHoldBack(Message message, Frame frame) {
    boolean isHeld =
        holdsBack
            && switch (message.type()) {
              case PROPOSE, PROPOSE_RESPONSE, READ_INDEX, READ_INDEX_RESPONSE, SLEEP ->
                  chance.oneIn(8);
              default -> false;
            };
    if (isHeld) {
      network.deliverAfter(chance.logUniform(MAX_HELD_NANOS / 100, MAX_HELD_NANOS), frame);
    }
    return isHeld;
  }

  /**
   * A replica has stopped or started: its last messages of one type, both ways, arrive once more.
   * Only one type, because messages of another would often undo the harm.
   */
  public void replay(long group, long member) {
    if (!isOn || !recent.containsKey(group)) {
      return;
    }
    List<Sent> own =
        recent.get(group).stream()
            .filter(sent -> sent.frame.from() == member || sent.frame.to() == member)
            .toList();
    if (!own.isEmpty()) {
      MessageType type =
          own.get(own.size() - 1 - chance.below(chance.oneIn(2) ? 1 : own.size())).type;
      long delay = chance.between(0, MAX_REPLAY_NANOS);
      for (Sent sent : own) {
        if (sent.type == type) {
          network.deliverAfter(delay++, sent.frame);
        }
      }
    }
  }

  void onSend(long group, Message message, Frame frame) {
    if (!isOn) {
      return;
    }
    if (group > Observed.GROUP) {
      ArrayDeque<Sent> frames = recent.computeIfAbsent(group, any -> new ArrayDeque<>());
      if (frames.size() == RECENT_FRAMES) {
        frames.removeFirst();
      }
      frames.addLast(new Sent(message.type(), frame));
    }
    long number = numberOf(message);
    MessageType answered = requestOf(message);
    if (answered == null) {
      Reply old = replies.get(new Key(group, message.from(), message.to(), message.type(), number));
      if (old != null
          && (old.term < message.term() || old.boot < network.boot(message.from()))
          && chance.oneIn(2)) {
        network.deliverSoon(old.frame);
      }
    } else if (number <= MAX_NUMBER) {
      replies.put(
          new Key(group, message.to(), message.from(), answered, number),
          new Reply(frame, message.term(), network.boot(message.to())));
    }
  }

  /** The handshake of an earlier run that is to arrive after this one; null if none is. */
  Transport.@Nullable Handshake after(Transport.Handshake handshake) {
    Transport.Handshake old =
        isOn
            ? handshakes.put(List.of(handshake.from().id(), handshake.to().id()), handshake)
            : null;
    return old != null
            && old.from().equals(handshake.from())
            && old.bootEpoch() < handshake.bootEpoch()
        ? old
        : null;
  }

  private static @Nullable MessageType requestOf(Message reply) {
    return switch (reply.type()) {
      case REQUEST_VOTE_RESPONSE -> MessageType.REQUEST_VOTE;
      case APPEND_ENTRIES_RESPONSE -> MessageType.APPEND_ENTRIES;
      case HEARTBEAT_RESPONSE -> MessageType.HEARTBEAT;
      case READ_INDEX_RESPONSE -> MessageType.READ_INDEX;
      case PROPOSE_RESPONSE -> MessageType.PROPOSE;
      default -> null;
    };
  }

  /** What a request and its reply have in common. */
  private static long numberOf(Message message) {
    return switch (message.type()) {
      case REQUEST_VOTE -> ((RequestVote) message).preVote() ? 1 : 0;
      case REQUEST_VOTE_RESPONSE -> ((RequestVoteResponse) message).preVote() ? 1 : 0;
      case HEARTBEAT -> ((Heartbeat) message).round();
      case HEARTBEAT_RESPONSE -> ((HeartbeatResponse) message).round();
      case READ_INDEX -> ((ReadIndex) message).request().sequence();
      case READ_INDEX_RESPONSE -> ((ReadIndexResponse) message).request().sequence();
      case PROPOSE -> ((Propose) message).first().sequence();
      case PROPOSE_RESPONSE -> ((ProposeResponse) message).first().sequence();
      default -> 0;
    };
  }
}
