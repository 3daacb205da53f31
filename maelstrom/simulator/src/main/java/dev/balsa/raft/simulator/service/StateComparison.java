// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.time.Digests;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares the states that members have after the same command, and explains a difference. */
@NullMarked
final class StateComparison<R> {
  private static final int MAX_STATE_BYTES = 1 << 20;

  /** Past this, the oldest states keep only their digest. */
  private static final long MAX_KEPT_BYTES = 32 << 20;

  private static final int SHOWN_LINES = 5;

  /** One member's state. The content is a description in UTF-8, or the start of a snapshot. */
  private static final class State {
    final String member;
    final ObservedStateMachine.Origin origin;
    long digest;
    byte @Nullable [] content;
    boolean isText;

    State(ObservedStateMachine<?> machine) {
      member = machine.member.toString();
      origin = machine.origin();
    }
  }

  private final Conversation<R> service;
  private final Verdict verdict;
  private final TreeMap<Long, State> states = new TreeMap<>();
  private final ArrayDeque<State> withContent = new ArrayDeque<>();
  private long keptBytes;

  StateComparison(Conversation<R> service, Verdict verdict) {
    this.service = service;
    this.verdict = verdict;
  }

  /** Compares the machine's state with the first one seen at its index. */
  void compare(ObservedStateMachine<R> machine) {
    State state = read(machine);
    State first = states.putIfAbsent(machine.lastApplied(), state);
    if (first == null) {
      keep(state);
    } else if (first.digest != state.digest) {
      // After a restart or a restore, a member can differ from its own earlier state.
      boolean isSameMember = first.member.equals(state.member);
      String one = first.member + (isSameMember ? " (earlier)" : "");
      String other = state.member + (isSameMember ? " (now)" : "");
      verdict.violated(
          Property.STATE_MACHINE_SAFETY,
          "%s and %s have different states after index %s\n  %s %s\n  %s %s\n%s"
              .formatted(
                  one,
                  other,
                  machine.lastApplied(),
                  one,
                  first.origin,
                  other,
                  state.origin,
                  difference(one, first, other, state)));
    }
  }

  private State read(ObservedStateMachine<R> machine) {
    State state = new State(machine);
    byte[] digest = service.stateDigest(machine.delegate());
    String text = service.describeState(machine.delegate());
    if (text != null) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      state.digest = Digests.of(digest == null ? bytes : digest);
      state.content =
          bytes.length > MAX_STATE_BYTES ? Arrays.copyOf(bytes, MAX_STATE_BYTES) : bytes;
      state.isText = true;
    } else if (digest != null) {
      state.digest = Digests.of(digest);
    } else if (machine.delegate() instanceof DurableStateMachine) {
      verdict.violated(
          Property.NO_FAILURE,
          "a DurableStateMachine has no snapshot to compare members by; simulate a Service that"
              + " overrides describeState or stateDigest");
    } else {
      ByteArrayOutputStream start = new ByteArrayOutputStream();
      StateMachine.Snapshot snapshot = machine.delegate().snapshot();
      try {
        state.digest = Digests.of(snapshot, start, MAX_STATE_BYTES);
      } finally {
        snapshot.release();
      }
      state.content = start.toByteArray();
    }
    return state;
  }

  private void keep(State state) {
    if (state.content != null) {
      withContent.add(state);
      keptBytes += state.content.length;
    }
    while (keptBytes > MAX_KEPT_BYTES) {
      State oldest = withContent.remove();
      keptBytes -= Objects.requireNonNull(oldest.content).length;
      oldest.content = null;
    }
  }

  private static String difference(String oneName, State one, String otherName, State other) {
    byte[] left = one.content;
    byte[] right = other.content;
    int at = left == null || right == null ? -1 : Arrays.mismatch(left, right);
    if (left == null || right == null || at < 0) {
      return "  the digests differ; to see where, let Service.describeState cover the whole state,"
          + " in up to 1 MiB";
    }
    // A long line would be cut off before the difference.
    boolean isByLine =
        one.isText
            && lines(left).stream().allMatch(line -> line.length() <= Payloads.MAX_CHARACTERS);
    String lines =
        isByLine ? linesOnlyIn(oneName, left, right) + linesOnlyIn(otherName, right, left) : "";
    if (!lines.isEmpty()) {
      return "  the descriptions differ:" + lines;
    }
    int from = Math.max(0, at - 16);
    return "  the %s differ at byte %s; from byte %s on:\n    %s: %s\n    %s: %s%s"
        .formatted(
            one.isText ? "descriptions" : "snapshots",
            at,
            from,
            oneName,
            excerpt(left, from),
            otherName,
            excerpt(right, from),
            one.isText
                ? ""
                : "\n"
                    + "  if equal states may write different bytes, override"
                    + " Service.describeState or stateDigest");
  }

  private static String excerpt(byte[] bytes, int from) {
    return Payloads.describe(Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + 48)));
  }

  private static String linesOnlyIn(String member, byte[] own, byte[] other) {
    Set<String> known = new TreeSet<>(lines(other));
    List<String> only = lines(own).stream().filter(line -> !known.contains(line)).toList();
    StringBuilder text = new StringBuilder();
    only.stream()
        .limit(SHOWN_LINES)
        .forEach(line -> text.append("\n    only " + member + ": " + Payloads.describe(line)));
    if (only.size() > SHOWN_LINES) {
      text.append("\n    and " + (only.size() - SHOWN_LINES) + " more lines");
    }
    return text.toString();
  }

  private static List<String> lines(byte[] text) {
    return new String(text, StandardCharsets.UTF_8).lines().toList();
  }
}
