// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.snapshot.SnapshotMode;
import dev.balsa.raft.simulator.time.Digests;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares the states that members have after the same command, and explains a difference. */
@NullMarked
public final class StateComparison {
  private static final int MAX_STATE_BYTES = 1 << 20;

  /** Past this, the oldest states keep only their digest. */
  private static final long MAX_KEPT_BYTES = 32 << 20;

  private static final int SHOWN_LINES = 5;
  private static final int KEPT_CHARACTERS = 60;

  /** One member's state. The content is a description in UTF-8, or the start of a snapshot. */
  private static final class State {
    final String member;
    final ObservedStateMachine.Origin origin;
    final String suspect;
    long digest;
    byte @Nullable [] content;
    boolean isText;

    State(String member, ObservedStateMachine<?> machine) {
      this.member = member;
      this.origin = machine.origin();
      this.suspect = machine.suspect();
    }
  }

  private record Key(long index, String format) {}

  private final Map<Key, State> states = new LinkedHashMap<>();
  private final ArrayDeque<State> withContent = new ArrayDeque<>();
  private long keptBytes;

  /**
   * Compares the machine's state with the first one seen at its index: by the digest, or else the
   * text, or else the bytes of a snapshot.
   *
   * @param format only states of the same format are compared
   * @return how they differ, if they do
   */
  public Optional<String> compare(
      ObservedStateMachine<?> machine,
      String member,
      String format,
      byte @Nullable [] digest,
      @Nullable String text) {
    State state = read(machine, member, digest, text);
    State first = states.putIfAbsent(new Key(machine.lastApplied(), format), state);
    if (first == null) {
      keep(state);
    }
    return first == null || first.digest == state.digest
        ? Optional.empty()
        : Optional.of(explain(machine, first, state));
  }

  /** A recovery has dropped the entries after this index. */
  public void forgetAfter(long index) {
    states.keySet().removeIf(key -> key.index() > index);
  }

  private static String explain(ObservedStateMachine<?> machine, State first, State state) {
    // After a restart or a restore, a member can differ from its own earlier state.
    boolean isSameMember = first.member.equals(state.member);
    String one = first.member + (isSameMember ? " (earlier)" : "");
    String other = state.member + (isSameMember ? " (now)" : "");
    String suspect = state.suspect.isEmpty() ? first.suspect : state.suspect;
    return "%s and %s have different states after index %s%s\n  %s %s\n  %s %s\n%s%s"
        .formatted(
            one,
            other,
            machine.lastApplied(),
            suspect.isEmpty() ? "" : ", right after " + suspect,
            one,
            first.origin,
            other,
            state.origin,
            difference(one, first, other, state, ColumnNames.of(machine.delegate())),
            suspect.isEmpty()
                ? "\n  "
                    + InstanceFields.advice(machine.delegate())
                    + ReferenceCheck.NOT_DETERMINISTIC
                : "");
  }

  private static State read(
      ObservedStateMachine<?> machine,
      String member,
      byte @Nullable [] digest,
      @Nullable String text) {
    State state = new State(member, machine);
    state.isText = text != null;
    if (text == null && digest != null) {
      state.digest = Digests.of(digest);
      return state;
    }
    byte[] bytes =
        text == null ? snapshotOf(machine.delegate()) : text.getBytes(StandardCharsets.UTF_8);
    state.digest = Digests.of(digest == null ? bytes : digest);
    state.content = bytes.length > MAX_STATE_BYTES ? Arrays.copyOf(bytes, MAX_STATE_BYTES) : bytes;
    return state;
  }

  /** The simulated disks hold whole snapshots in memory too. */
  private static byte[] snapshotOf(StateMachine<?> machine) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    StateMachine.Snapshot snapshot = machine.snapshot();
    try {
      SnapshotMode.writeSorted(snapshot, bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      snapshot.release();
    }
    return bytes.toByteArray();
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

  private static String difference(
      String oneName, State one, String otherName, State other, ColumnNames names) {
    byte[] left = one.content;
    byte[] right = other.content;
    int at = left == null || right == null ? -1 : Arrays.mismatch(left, right);
    if (left == null || right == null || at < 0) {
      return "  the digests differ; to see where, let Service.describeState cover the whole state,"
          + " in up to 1 MiB";
    }
    String lines =
        one.isText
            ? linesOnlyIn(oneName, left, right, names) + linesOnlyIn(otherName, right, left, names)
            : "";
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

  static String linesOnlyIn(String member, byte[] own, byte[] other, ColumnNames names) {
    List<String> only = without(own, other).stream().map(names::label).toList();
    List<String> rivals = without(other, own).stream().map(names::label).toList();
    // Session rows hold encoded results, and so only repeat a difference in the user's rows.
    if (!Stream.concat(only.stream(), rivals.stream()).allMatch(StateView::isSessionRow)) {
      only = only.stream().filter(line -> !StateView.isSessionRow(line)).toList();
    }
    StringBuilder text = new StringBuilder();
    only.stream()
        .limit(SHOWN_LINES)
        .forEach(line -> text.append("\n    only " + member + ": " + shorten(line, rivals)));
    if (only.size() > SHOWN_LINES) {
      text.append("\n    and " + (only.size() - SHOWN_LINES) + " more lines");
    }
    return text.toString();
  }

  private static List<String> without(byte[] own, byte[] other) {
    Set<String> known = new TreeSet<>(lines(other));
    return lines(own).stream().filter(line -> !known.contains(line)).toList();
  }

  /** Of a long line, keeps the start, which names the row, and the place where it differs. */
  private static String shorten(String line, List<String> rivals) {
    char[] own = line.toCharArray();
    int at =
        rivals.stream()
            .mapToInt(rival -> Arrays.mismatch(own, rival.toCharArray()))
            .max()
            .orElse(0);
    if (line.length() <= Payloads.MAX_CHARACTERS || at <= 2 * KEPT_CHARACTERS) {
      return Payloads.describe(line);
    }
    return Payloads.describe(
        line.substring(0, KEPT_CHARACTERS) + "..." + line.substring(at - KEPT_CHARACTERS));
  }

  private static List<String> lines(byte[] text) {
    return new String(text, StandardCharsets.UTF_8).lines().toList();
  }
}
