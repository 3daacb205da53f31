// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.context.ApplyActivity;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.sched.ApplySteps;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Objects;

/**
 * The commands among a run of committed entries, and their results.
 *
 * @param <R> the results' type
 */
public final class CommandBatch<R> implements StateMachine.Batch<R> {
  private final List<Entry> entries;
  private final Proposal<R>[] awaited;
  private int size;

  /** How many of the entries belong to this batch. */
  private int length;

  private boolean mayEndEarly;
  private long startNanos;

  /** Where the commands are among the entries; null if each entry is one. */
  private final int[] offsets;

  private Object[] results;

  /** The index of the command that the state machine read last; 0 if none. */
  private long lastRead;

  /** Null unless the commands are timed. */
  private NanoClock clock;

  private ApplyActivity activity;
  private CommandTimes times;
  private long lastResultNanos;

  /** The position of the slowest timed command. */
  int slowest;

  long slowestNanos;

  /**
   * @param entries ascending and without gaps
   * @param awaited who waits for which of them; null if nobody does
   */
  public CommandBatch(List<Entry> entries, Proposal<R>[] awaited) {
    this.length = entries.size();
    this.entries = entries;
    this.awaited = awaited;
    int commands = 0;
    for (int i = 0; i < entries.size(); i++) {
      commands += isCommand(i) ? 1 : 0;
    }
    this.size = commands;
    this.offsets = commands == entries.size() ? null : offsets(commands);
  }

  private boolean isCommand(int offset) {
    return entries.get(offset).type() == EntryType.NORMAL;
  }

  private int[] offsets(int commands) {
    int[] found = new int[commands];
    int position = 0;
    for (int i = 0; i < entries.size(); i++) {
      if (isCommand(i)) {
        found[position++] = i;
      }
    }
    return found;
  }

  private int offset(int position) {
    return offsets == null ? position : offsets[position];
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public long index(int position) {
    return entries.get(offset(position)).index();
  }

  @Override
  public long lastIndex() {
    return entries.get(length - 1).index();
  }

  /** How many entries it covers, including those of Raft itself. */
  int length() {
    return length;
  }

  @Override
  public byte[] command(int position) {
    // The entry's array is also in the cache, from which lagging followers are served.
    return commandNoCopy(position).clone();
  }

  @Override
  public byte[] commandNoCopy(int position) {
    Entry entry = entries.get(offset(position));
    if (clock == null && entry.index() > lastRead) {
      ApplySteps.advance(); // a machine on bytes shows its progress only by what it reads
    }
    lastRead = entry.index();
    return entry.data();
  }

  /** Where the state machine was in this batch, for error messages. */
  public String describePosition() {
    long first = size == 0 ? entries.get(0).index() : index(0);
    long last = size == 0 ? entries.get(entries.size() - 1).index() : index(size - 1);
    if (first == last) {
      return "index " + first;
    }
    String range = first + " to " + last;
    return lastRead == 0 ? "indexes " + range : "index " + lastRead + " (batch " + range + ")";
  }

  @Override
  public boolean isAwaited(int position) {
    return proposal(position) != null;
  }

  /** Null unless a caller on this member waits for the command. */
  Proposal<R> proposal(int position) {
    int offset = offset(Objects.checkIndex(position, size));
    return awaited == null ? null : awaited[offset];
  }

  /**
   * Times each command up to its result, which the machine must then report at once.
   *
   * @param mayEndEarly whether the batch ends with the first result after {@link
   *     BatchSlicer#REPORT_NANOS}
   */
  void timeCommands(
      NanoClock clock,
      long startNanos,
      boolean mayEndEarly,
      ApplyActivity activity,
      CommandTimes times) {
    this.times = times;
    times.beforeBatch();
    this.activity = activity;
    this.mayEndEarly = mayEndEarly;
    this.startNanos = startNanos;
    this.clock = clock;
    this.lastResultNanos = startNanos;
  }

  private void recordTime(int position) {
    long now = clock.nanoTime();
    if (now - lastResultNanos > slowestNanos) {
      slowestNanos = now - lastResultNanos;
      slowest = position;
    }
    times.onResult(now - lastResultNanos, slowest == position);
    if (isAwaited(position)) {
      Proposal<R> command = awaited[offset(position)];
      command.ticket().runNanos = now - lastResultNanos;
      command.ticket().makeRoom();
    }
    lastResultNanos = now;
    activity.step(now);
    if (mayEndEarly && now - startNanos >= BatchSlicer.REPORT_NANOS && position + 1 < size) {
      size = position + 1;
      length = offset(size);
    }
  }

  @Override
  public void result(int position, R result) {
    if (clock != null) {
      recordTime(position);
    }
    if (!isAwaited(position)) {
      return;
    }
    if (results == null) {
      results = new Object[entries.size()];
    }
    results[offset(position)] = result;
  }

  /** For a machine that reports no progress, so that the next batch commits while this one runs. */
  void makeRoom() {
    for (int i = 0; awaited != null && i < length; i++) {
      if (awaited[i] != null) {
        awaited[i].ticket().makeRoom();
      }
    }
  }

  /** Reports what each command has cost. Of a machine on bytes, only the mean is known. */
  void reportCosts(
      CommandAdmission admission, HostedMachine control, BatchCost bytes, long elapsed, long now) {
    // Without the time after the last result: a database's commit would shrink its own batches.
    long nanos = clock == null ? bytes.ofCommands(size, elapsed) : lastResultNanos - startNanos;
    long mean = nanos / size;
    for (int i = 0; awaited != null && i < length; i++) {
      Proposal<R> command = awaited[i];
      if (command != null && clock == null) {
        command.ticket().runNanos = mean;
        command.ticket().hasRun = true;
      } else if (command != null) {
        command.ticket().hasRun = results != null && control.hasRun(results[i]);
      }
    }
    admission.onBatch(
        awaited, length, nanos, Math.max(mean, slowestNanos), clock == null && size > 1, now);
  }

  /** Everything is applied: tells those who wait. */
  @SuppressWarnings("unchecked")
  void succeed() {
    if (awaited == null) {
      return;
    }
    for (int i = 0; i < length; i++) {
      if (awaited[i] != null) {
        awaited[i].index = entries.get(i).index();
        awaited[i].succeed(results == null ? null : (R) results[i]);
      }
    }
  }

  /** Withholds the results of the users' commands. Called before {@link #succeed}. */
  void endUsersUnknown(String why) {
    for (int i = 0; awaited != null && i < length; i++) {
      if (awaited[i] != null && !awaited[i].isInternal) {
        awaited[i].endUnknown(why);
        awaited[i] = null;
      }
    }
  }

  /** Nobody knows how much of it was applied. */
  void endUnknown(String why) {
    if (awaited == null) {
      return;
    }
    for (Proposal<R> proposal : awaited) {
      if (proposal != null) {
        proposal.endUnknown(why);
      }
    }
  }
}
