// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.wal.sim.CrashMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The real files of one member's database, and what a crash leaves of them. Outlives the member's
 * runs. The host's own files beside the database survive every crash as they are.
 */
@NullMarked
public final class DatabaseFiles {
  /** A call of a durable state machine in which the process can be killed. */
  public enum Step {
    APPLY,
    FLUSH,
    CHECKPOINT,
    INSTALL
  }

  /** Bounds the copies of the database in one fatal step. */
  private static final int MAX_OBSERVATIONS = 64;

  final SeededRandom chance;

  /** Null until a durable state machine has been opened. */
  private @Nullable Path directory;

  /** What a power loss leaves. */
  private FileImage flushed = FileImage.EMPTY;

  /** The last command that the database must have after any crash. */
  private long promised;

  /** What the process left when it died; null while it runs. */
  private @Nullable FileImage killed;

  private @Nullable Step fatalStep;
  private final List<FileImage> crashPoints = new ArrayList<>();
  private final List<FileImage> betweenCalls = new ArrayList<>();
  private final Set<Step> diedIn = EnumSet.noneOf(Step.class);
  private int observations;
  private boolean isKilledInWrite;
  private boolean hasTorn;
  private boolean wasOpened;
  private boolean isBehind;
  private boolean isCorrupt;
  private boolean isUnrepairable;
  private String lastCrash = "its first start";

  public DatabaseFiles(SeededRandom chance) {
    this.chance = chance;
  }

  /** Whether the member has a durable state machine. */
  public boolean exists() {
    return directory != null;
  }

  /** Kills the process in the middle of the next such call; null to cancel. */
  void crashIn(@Nullable Step step) {
    fatalStep = step;
  }

  /** The files as of the last flush. */
  public FileImage backup() {
    return flushed;
  }

  /** Replaces the database of a member that is down. */
  public void replace(FileImage other) {
    other.writeTo(Objects.requireNonNull(directory));
    onFlushed(other, 0);
    isBehind = true;
    lastCrash = "the loss of its database";
  }

  /** Overwrites the database of a member that is down. */
  public void corrupt() {
    replace(now().overwritten());
    isCorrupt = true;
  }

  /** Whether it was overwritten, and has not been opened or replaced since. */
  public boolean isCorrupt() {
    return isCorrupt;
  }

  /** The machine has refused to open the files. */
  public void onOpenFailed(Exception failure) {
    isUnrepairable = Verdict.causes(failure).noneMatch(CorruptDataException.class::isInstance);
  }

  /** Whether it is corrupt, and the machine's exception does not let the host repair it. */
  public boolean needsOperator() {
    return isCorrupt && isUnrepairable;
  }

  /** Whether the database was replaced, and may still need the state of another member. */
  public boolean isBehind() {
    return isBehind;
  }

  public void onOpening(Path data) {
    directory = data;
    wasOpened = true;
  }

  public void onCaughtUp() {
    isBehind = false;
  }

  public FileImage now() {
    return FileImage.of(Objects.requireNonNull(directory));
  }

  public void onFlushed(FileImage image, long lastCommand) {
    flushed = image;
    promised = lastCommand;
    isCorrupt = false;
  }

  /** If the installation is interrupted, the host starts it again on an empty database. */
  public void onInstalling() {
    promised = 0;
  }

  public long promised() {
    return promised;
  }

  public String lastCrash() {
    return lastCrash;
  }

  public boolean isFatal(Step step) {
    return fatalStep == step;
  }

  /**
   * Begins the fatal step: has the machine's SQLite commits observed, and returns the files for
   * {@link #dieAfter}.
   */
  public FileImage beginFatal(Object machine) {
    if (fatalStep != Step.INSTALL) {
      SqliteCommits.beforeEach(machine, this::observe);
    }
    return now();
  }

  /**
   * Records the files in the middle of the fatal step, as a state that the kill can leave. Any
   * thread.
   */
  public synchronized void observe() {
    if (fatalStep != null && killed == null && observations++ < MAX_OBSERVATIONS) {
      FileImage image = now();
      if (crashPoints.stream().noneMatch(image::hasSameFiles)) {
        crashPoints.add(image);
      }
    }
  }

  /** The fatal step calls the machine once more. The state between two calls is no torn write. */
  synchronized void onNextCall() {
    if (observations < MAX_OBSERVATIONS) {
      betweenCalls.add(now());
    }
  }

  /** The process dies in the fatal step, which began with these files. */
  public synchronized void dieAfter(FileImage before) {
    FileImage after = now();
    if (fatalStep != null) {
      diedIn.add(fatalStep);
    }
    if (fatalStep == Step.INSTALL) {
      killed = after.incomplete(chance);
      return;
    }
    betweenCalls.addAll(List.of(before, after));
    crashPoints.removeIf(this::isBetweenCalls);
    killed = before.towards(after, crashPoints, chance);
    isKilledInWrite = !isBetweenCalls(killed);
  }

  private boolean isBetweenCalls(FileImage image) {
    return betweenCalls.stream().anyMatch(image::hasSameFiles);
  }

  /** Whether any crash has left part of a call's writes, installations aside. */
  public boolean hasTorn() {
    return hasTorn;
  }

  /** Whether the process has ever died in such a call. */
  public boolean hasDiedIn(Step step) {
    return diedIn.contains(step);
  }

  boolean wasOpened() {
    return wasOpened;
  }

  public boolean isDead() {
    return killed != null;
  }

  /** A killed process does not close its database, so nothing that closing writes may remain. */
  public void beforeClose() {
    if (directory != null && killed == null) {
      killed = now();
    }
  }

  /** Puts in place what the crash leaves. The database is closed. */
  public void crash(CrashMode mode) {
    if (directory != null) {
      FileImage last = killed == null ? now() : killed;
      FileImage left =
          switch (mode) {
            case KEEP_ALL -> last;
            case LOSE_ALL -> flushed;
            default -> flushed.towards(last, chance);
          };
      hasTorn |= left.hasSameFiles(last) ? isKilledInWrite : !left.hasSameFiles(flushed);
      left.writeTo(directory);
      lastCrash = mode == CrashMode.KEEP_ALL ? "a process kill" : "a power loss";
    }
    crashPoints.clear();
    betweenCalls.clear();
    observations = 0;
    isKilledInWrite = false;
    killed = null;
    fatalStep = null;
  }

  /** The database belongs to a lost log, and the host will start an empty one. */
  public void onSetAside() {
    onWiped();
    isBehind = false;
  }

  /** The whole disk was replaced. */
  public void onWiped() {
    directory = null;
    onFlushed(FileImage.EMPTY, 0);
  }
}
