// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.simulator.time.Payloads;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The clients' history, compared with the committed log.
 *
 * <p>The log is one order of all commands. So a history is linearizable if that order agrees with
 * real time: what is called after another operation has ended takes effect behind it in the log
 * (Herlihy and Wing, 1990). For each operation it is enough to know the furthest point in the log
 * that anybody was told of before its call.
 */
public final class Operations {
  private final Verdict verdict;
  private final CommittedLog committed;

  /** In order of their first proposal. */
  private final Map<ByteBuffer, Count> commands = new LinkedHashMap<>();

  private long told;
  private long open;
  private boolean hasOtherProposers;

  /** How often a command was proposed, refused for certain, and acknowledged. */
  private static final class Count {
    private final String name;
    private long proposed;
    private long refused;
    private long acknowledged;
    private long applied;

    /** Of a command that was first proposed by this operation. */
    Count(String name) {
      this.name = name;
    }
  }

  public Operations(Verdict verdict, CommittedLog committed) {
    this.verdict = verdict;
    this.committed = committed;
  }

  /** An operation that has been called and has not ended. Ends once. */
  public final class Operation {
    private final String name;
    private final long toldBefore = told;
    private final Count count;
    private final byte[] command;
    private boolean ended;

    private Operation(String name, byte[] command) {
      this.name = name;
      this.command = command;
      this.count =
          command == null
              ? null
              : commands.computeIfAbsent(ByteBuffer.wrap(command), key -> new Count(name));
      open++;
    }

    /** The command was committed at {@code index} and applied. */
    public void acknowledged(long index) {
      end();
      count.acknowledged++;
      Entry entry = committed.entry(index);
      if (entry == null) {
        verdict.violated(Property.OUTCOMES, this + " ended at " + index + ", not committed");
      } else if (entry.type() != EntryType.NORMAL || !Arrays.equals(entry.data(), command)) {
        verdict.violated(Property.OUTCOMES, this + " ended with another's entry " + entry);
      }
      if (index <= toldBefore) {
        verdict.violated(
            Property.LINEARIZABILITY,
            this + " took effect at " + index + ", called when " + toldBefore + " was known");
      }
      told = Math.max(told, index);
    }

    /** The read ran on a state with everything up to {@code index} applied. */
    public void read(long index) {
      end();
      if (index < toldBefore) {
        verdict.violated(
            Property.LINEARIZABILITY,
            this + " saw the state at " + index + ", called when " + toldBefore + " was known");
      }
      told = Math.max(told, index);
    }

    /** It was not and will never be done. */
    public void refused() {
      end();
      if (count != null) {
        count.refused++;
      }
    }

    /** It may have been done, or be done yet. */
    public void unknown() {
      end();
    }

    private void end() {
      if (ended) {
        verdict.violated(Property.OUTCOMES, this + " ended twice");
      }
      ended = true;
      open--;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** A command is proposed. */
  public Operation propose(String name, byte[] command) {
    Operation operation = new Operation(name, command);
    operation.count.proposed++;
    return operation;
  }

  /** The service has got hold of a node, and may propose commands that are not recorded here. */
  public void allowOtherProposers() {
    hasOtherProposers = true;
  }

  /** A read is called. */
  public Operation read(String name) {
    return new Operation(name, null);
  }

  /**
   * At the end, with everything applied that will be: no command is there more often than it was
   * proposed, none that was refused, and none that was acknowledged is missing.
   */
  public void checkAgainst(Iterable<byte[]> applied) {
    for (byte[] command : applied) {
      Count count = commands.get(ByteBuffer.wrap(command));
      if (count != null) {
        count.applied++;
      } else if (!hasOtherProposers) {
        verdict.violated(
            Property.OUTCOMES,
            "a command was applied that nobody proposed: " + Payloads.describe(command));
        return;
      }
    }
    for (Count count : commands.values()) {
      if (count.applied < count.acknowledged) {
        verdict.violated(
            Property.DURABILITY,
            count.name
                + ", acknowledged "
                + count.acknowledged
                + "x, is there "
                + count.applied
                + "x");
      }
      if (count.applied > count.proposed - count.refused) {
        verdict.violated(
            Property.OUTCOMES,
            count.name
                + ", proposed "
                + count.proposed
                + "x and refused "
                + count.refused
                + "x, was applied "
                + count.applied
                + "x");
      }
    }
  }

  /** Operations that have not ended. */
  public long open() {
    return open;
  }
}
