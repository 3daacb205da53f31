// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.service.Answers;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.Reference;
import dev.balsa.raft.simulator.service.ReferenceCheck;
import dev.balsa.raft.simulator.service.StateView;
import dev.balsa.raft.simulator.service.Twin;
import dev.balsa.raft.simulator.service.Values;
import dev.balsa.raft.simulator.service.VersionAdvice;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the previous release beside the new machine, as during a deploy. At the upgrade it compares
 * their states. A state from the heap goes into another new machine, which then runs for a while.
 * Each method returns what differs, or null.
 */
@NullMarked
final class UpgradeCheck<R, M extends TypedMachine<?, R>> implements AutoCloseable {
  /** Equal rows give equal results, unless the import forgets a field, which shows soon. */
  private static final int ENTRIES_AFTER_IMPORT = 10;

  private final MachineSpec<R, M> spec;
  private final OldRelease<?, ?> release;
  private final M current;
  private Reference<R, TypedMachine<?, R>> beside;
  private boolean isUpgraded;
  private int entriesLeft = Integer.MAX_VALUE;
  private long lastIndex;

  @SuppressWarnings("unchecked") // the old results are only encoded and printed
  UpgradeCheck(MachineSpec<R, M> spec, OldRelease<?, ?> release, M current) {
    this.spec = spec;
    this.release = release;
    this.current = current;
    this.beside = new Reference<>((TypedMachine<?, R>) release.machines().get());
  }

  TypedControl control() {
    return TypedControl.find(beside.machine()).orElseThrow();
  }

  /** A group refuses a command for as long as one of its members cannot decode it. */
  boolean allows(byte[] command) {
    return isUpgraded || control().canDecode(command);
  }

  @Nullable String apply(LogEntry entry, Outcome expected) {
    if (entriesLeft-- <= 0) {
      return null;
    }
    lastIndex = entry.index();
    Outcome got = beside.apply(entry.index(), entry.bytes());
    return got.agreesWith(expected)
        ? null
        : "the last command gave %s %s\n  and %s on the new code\n  %s"
            .formatted(
                Payloads.describe(got.text()),
                isUpgraded ? "after the import" : "with the old code",
                Payloads.describe(expected.text()),
                advice());
  }

  @Nullable String ask(QueryDraw<M> query) {
    QueryDraw<Object> translated = isUpgraded ? null : release.translate(query);
    if (translated == null) {
      return null;
    }
    Optional<Object> old = answer(beside.machine(), () -> translated.ask(beside.machine()));
    Optional<Object> now = answer(current, () -> query.ask(current));
    // The new release may well have mended a query that threw.
    return old.orElse(null) instanceof Exception || Answers.agree(old, now)
        ? null
        : "%s gave %s with the old code\n  and %s on the new code"
            .formatted(
                query.describe(),
                Payloads.describe(Values.text(old.orElse(null))),
                Payloads.describe(Values.text(now.orElse(null))));
  }

  private static Optional<Object> answer(
      TypedMachine<?, ?> machine, Callable<@Nullable Object> query) {
    TypedControl control = TypedControl.find(machine).orElseThrow();
    List<Optional<Object>> answers = new ArrayList<>();
    control.runReads(
        control.nowMillis(),
        () -> {
          try {
            answers.add(Optional.ofNullable(query.call()));
          } catch (RejectedException e) {
            answers.add(Optional.of("rejection " + e.code()));
          } catch (Exception e) {
            answers.add(Optional.of(e));
          }
        });
    return answers.get(0);
  }

  /** Ends the old release's part, once. */
  @Nullable String upgrade() {
    if (isUpgraded || lastIndex == 0) {
      return null;
    }
    isUpgraded = true;
    entriesLeft = 0;
    try {
      if (Twin.supports(beside.machine())) {
        takeOver();
      } else if (!StateView.wouldDiverge(beside.machine(), current)) {
        return null;
      }
      boolean isImport = entriesLeft > 0;
      String lines =
          StateView.difference(
              isImport ? "after the import" : "after the upgrade",
              beside.machine(),
              "on the new code alone",
              current);
      String what =
          isImport
              ? "the new machine has imported another state than it builds itself:"
              : "the old and the new code have built different states:";
      return lines.isEmpty() ? null : what + lines + "\n  " + advice();
    } catch (Exception e) {
      return "the new code cannot take over the old state: " + Verdict.describe(e);
    }
  }

  private void takeOver() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    StateMachine.Snapshot view = beside.machine().snapshot();
    try {
      view.writeTo(bytes);
    } finally {
      view.release();
    }
    beside.close();
    beside = new Reference<>(spec.machines().get());
    InputStream snapshot = new ByteArrayInputStream(bytes.toByteArray());
    if (beside.machine() instanceof DurableStateMachine<?> durable) {
      durable.importSnapshot(snapshot, lastIndex);
      entriesLeft = ENTRIES_AFTER_IMPORT;
    } else {
      beside.machine().restore(snapshot);
    }
  }

  private String advice() {
    if (Twin.supports(beside.machine()) != Twin.supports(current)
        || (isUpgraded && entriesLeft > 0)) {
      return ReferenceCheck.IMPORT_ADVICE;
    }
    boolean hasEqualVersions =
        release.version() > 1
            && release.version() == TypedControl.find(current).orElseThrow().supportedVersion();
    return VersionAdvice.ofDifference(current)
        + (hasEqualVersions
            ? "\n  both releases support version "
                + release.version()
                + "; does the old one load the new SQL files?"
            : "");
  }

  @Override
  public void close() {
    beside.close();
  }
}
