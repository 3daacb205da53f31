// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.KeptJar;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A typed machine that gets the committed entries one by one, and never meets a fault, a restart or
 * a restore. The time and the application version reach it through the entries.
 */
@NullMarked
public final class Reference<R, M extends TypedMachine<?, R>> implements AutoCloseable {
  private final M machine;
  private final TemporaryDirectory directory = new TemporaryDirectory();

  /** Whether the last entry was a command, fired a deadline or raised the version. */
  private boolean hasRunUserCode;

  /** Takes an unused machine. One with a database gets an empty directory. */
  public Reference(M machine) {
    this.machine = machine;
    if (machine instanceof DurableStateMachine<?> durable) {
      try {
        Path data = Files.createDirectory(directory.path().resolve("reference"));
        durable.open(new Context(data));
      } catch (IOException e) {
        close();
        throw new UncheckedIOException(e);
      } catch (RuntimeException e) {
        close();
        throw e;
      }
    }
  }

  public M machine() {
    return machine;
  }

  /** Applies the next entry, as a batch of its own. */
  public Outcome apply(long index, byte[] entry) {
    OneEntry batch = new OneEntry(index, entry);
    TypedControl control = TypedControl.find(machine).orElseThrow();
    long deadline = control.deadlineMillis();
    int version = control.version();
    machine.apply(batch);
    Outcome outcome = Objects.requireNonNull(batch.outcome);
    hasRunUserCode =
        outcome.kind() != Outcome.Kind.NOT_RUN
            || deadline <= control.nowMillis()
            || version != control.version();
    return outcome;
  }

  /**
   * The first rule that the last entry has broken, if any. Balsa's own entries are not checked:
   * some precede a new group's migrations, whose tables a rule may need. Neither is a state that a
   * kept release has built, since the rules are written for the new schema and the new commands.
   */
  public Rule.@Nullable Breach firstBreach(List<Rule<M>> rules) {
    return areRulesDue() ? Rule.firstBreach(rules, machine) : null;
  }

  /** Whether {@link #firstBreach} checks the current state. */
  boolean areRulesDue() {
    return hasRunUserCode && !KeptJar.isBeforeRaise(machine);
  }

  public boolean hasRunUserCode() {
    return hasRunUserCode;
  }

  /** Closes the machine, and deletes its files. */
  @Override
  public void close() {
    try (directory) {
      close(machine);
    }
  }

  /** Closes a machine that has anything to close. */
  public static void close(StateMachine<?> machine) {
    if (machine instanceof AutoCloseable closeable) {
      try {
        closeable.close();
      } catch (Exception e) {
        throw new IllegalStateException("the state machine's close() threw " + e, e);
      }
    }
  }

  private record Context(Path directory) implements MachineContext {
    @Override
    public long clusterId() {
      return 1;
    }

    @Override
    public long group() {
      return 1;
    }

    @Override
    public MemberId member() {
      return new MemberId(1, 1);
    }

    @Override
    public boolean isStrict() {
      return true;
    }
  }

  private final class OneEntry implements StateMachine.Batch<Applied<R>> {
    private final long index;
    private final byte[] entry;
    private @Nullable Outcome outcome;

    OneEntry(long index, byte[] entry) {
      this.index = index;
      this.entry = entry;
    }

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
      return entry.clone();
    }

    @Override
    public boolean isAwaited(int position) {
      return true;
    }

    @Override
    public void result(int position, Applied<R> result) {
      outcome = Outcome.of(machine, result);
    }
  }
}
