// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.backup.replay.ReplaySupervisor;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.release.KeptRelease;
import dev.balsa.raft.service.release.Release;
import dev.balsa.raft.service.replay.ExpectedEffects;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shapes;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What {@link TypedStateMachine} and {@link TypedDurableStateMachine} share; do not extend it
 * directly. Call the machine through a {@link TypedGroup}.
 *
 * <p><b>Threads.</b> As {@link StateMachine}: one call at a time.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public abstract class TypedMachine<C, R> implements StateMachine<Applied<R>> {
  private static final Logger LOG = LoggerFactory.getLogger(TypedMachine.class);

  final SessionTable<R> table;
  final Control control;
  final Skips<R> skips;
  final Checks checks = new Checks(this);
  final Release<TypedMachine<?, ?>> ownRelease = new Release<>(this);
  final Facts facts = new Facts(this);
  boolean isChanging;

  /** Null unless a replay is being compared with that of another build. */
  volatile @Nullable ExpectedEffects expected;

  /** A batch is being applied, or has failed and left a part of its changes. */
  boolean hasUnfinishedBatch;

  /** See {@code HostedMachine.takeAppliedType}. */
  @Nullable Class<?> appliedType;

  /** Null in a running member. */
  private @Nullable SupervisedReplay<R> supervised;

  private final Codec<C> commands;
  private final Codec<R> results;
  private long entryIndex;

  /** What {@link #apply(Object, long)} has thrown by its own fault; null between commands. */
  private @Nullable Exception ownFailure;

  TypedMachine(Codec<C> commands, Codec<R> results) {
    this(commands, results, Shape.OPAQUE);
  }

  TypedMachine(Codec<C> commands, Codec<R> results, Shape state) {
    this.commands = Objects.requireNonNull(commands, "commands");
    this.results = Objects.requireNonNull(results, "results");
    this.control =
        new Control(
            this,
            Shapes.of(DerivedCodecs.shapeOf(commands), DerivedCodecs.shapeOf(results), state));
    this.table = new SessionTable<>(new TableResults());
    this.skips = new Skips<>(table, control, commands);
  }

  /**
   * Applies one committed command, deterministically. It is not called for a duplicate. An
   * exception halts the replica, so report a command that cannot be executed in its result, or
   * throw {@link RejectedException#of}.
   *
   * @param index the command's log index
   * @return an immutable value or a copy; may be null, as for {@code Void}
   */
  protected abstract R apply(C command, long index) throws Exception;

  @Override
  public final void apply(Batch<Applied<R>> batch) {
    beginBatch();
    long index = 0;
    isChanging = true;
    hasUnfinishedBatch = true;
    Thread outer = control.enter();
    try {
      // The host may end a long batch after any result, so its size is read each time.
      for (int i = 0; i < batch.size(); i++) {
        index = batch.index(i);
        skips.failedIndex = index;
        entryIndex = index;
        skips.hasCommandThrown = false;
        table.replays.beginEntry();
        Applied<R> applied = applyEntry(batch.commandNoCopy(i), index);
        if (!hasDatabaseFailed()) {
          table.replays.endEntry(index); // before the commit, which must not store a difference
          compareWithEarlierBuild(index);
        }
        if (supervised != null) {
          supervised.afterEntry(batch.commandNoCopy(i), index, applied);
        }
        batch.result(i, applied);
      }
      index = batch.lastIndex();
      skips.failedIndex = SkipControl.WHOLE_BATCH;
      endBatch(index);
      hasUnfinishedBatch = false;
      skips.failedIndex = 0;
      isChanging = false;
      control.publish();
    } catch (Exception e) {
      throw new IllegalStateException("cannot apply index " + index + ": " + e, e);
    } finally {
      isChanging = false;
      control.caller = outer;
    }
  }

  private void compareWithEarlierBuild(long index) throws IOException {
    ExpectedEffects replay = expected;
    if (replay != null) {
      skips.failedIndex = 0; // the entry is valid, so the member stops and offers no skip
      expected = replay.onEntry(index, table.replays.effect(index)) ? null : replay;
    }
  }

  /**
   * Whether the state may change now: a batch is being applied, or the database is being opened or
   * replaced. False in a read, whose writes would reach one replica alone.
   */
  protected final boolean isStateChangeInProgress() {
    return ownRelease.owner().isChanging;
  }

  /**
   * The index of the entry that is being applied, or that this instance applied last; 0 before the
   * first. It shows a base class for a database where one call of {@code onTime} ends.
   */
  protected final long currentEntryIndex() {
    return ownRelease.owner().entryIndex;
  }

  /**
   * {@link Timed#now} in milliseconds since 1970, also on a member whose code lacks that interface.
   * It is 0 until the group's first time entry.
   */
  protected final long replicatedTimeMillis() {
    return ownRelease.owner().control.now();
  }

  /**
   * Whether a client's read is running. Unlike other calls outside {@code apply}, such as {@code
   * nextDeadline}, it cannot affect the replicated state.
   */
  protected final boolean isClientReadInProgress() {
    return ownRelease.owner().control.isReading;
  }

  /**
   * Whether the current thread is inside a call of {@code apply}, {@code onTime}, {@code
   * nextDeadline} or a client's read. For a base class for a database; safe on any thread.
   */
  @SuppressWarnings("ReferenceEquality") // threads have no other equality
  protected final boolean isMachineCallOnThisThread() {
    return ownRelease.owner().control.caller == Thread.currentThread();
  }

  /**
   * A number that changes before each call of {@code apply}, {@code onTime} and {@code
   * nextDeadline}, and before each batch of reads. It shows a base class for a database when to
   * reset what belongs to one call. It differs between members. Only for the calling thread.
   */
  protected final long currentMachineCallNumber() {
    return ownRelease.owner().control.calls;
  }

  final Codec<C> commandCodec() {
    return commands;
  }

  /**
   * Whether to skip the entry at {@code index}, which does not decode. By default none is skipped:
   * the member stops there, and continues once it runs code that reads the entry. Return true only
   * for an index that no member can decode, and on all members, or they diverge.
   */
  protected boolean skipsUndecodable(long index) {
    return false;
  }

  @Override
  public final boolean acceptsRawCommands() {
    return false;
  }

  @Override
  public final Optional<MachineControl> machineControl() {
    // The host calls this first. A class proxy is created without a constructor.
    if (control == null) {
      throw new IllegalArgumentException(
          getClass().getName()
              + " is a proxy, whose fields are not those of the state machine; pass the machine itself."
              + " In Spring, move annotations such as @Async, @Timed and @Transactional to another bean, and exclude the machine from aspects");
    }
    requireFittingCopies();
    return Optional.of(control);
  }

  /** Not in the constructor, because it calls methods of the subclass. Any thread. */
  void requireFittingCopies() {}

  /** See {@code HostedMachine.loadKeptRelease}. */
  void loadKeptRelease(@Nullable Path directory) throws IOException {}

  /** Encodes as all members do, whatever their code: a result's size counts toward the limits. */
  @SuppressWarnings("unchecked") // the caller has it from this machine
  final byte[] encodeResult(Object result) {
    int version = ownRelease.owner().control.appliedVersion;
    return KeptRelease.call(this, () -> results.encodeForVersion((R) result, version));
  }

  final void supervise(ReplaySupervisor supervisor) {
    supervised = new SupervisedReplay<>(this, supervisor);
  }

  void beginBatch() {}

  abstract void endBatch(long lastIndex) throws Exception;

  /** As {@link #endBatch}, and leaves no transaction open. */
  void commitUpTo(long index) throws Exception {
    endBatch(index);
  }

  Optional<Transactions> transactions() {
    return Optional.empty();
  }

  private Applied<R> applyEntry(byte[] entry, long index) throws Exception {
    Operation operation;
    try {
      operation = Operation.CODEC.decode(entry);
    } catch (IOException e) {
      return onUndecodable(Objects.requireNonNullElse(control.runningCode(), this), index, e);
    }
    if (operation instanceof Operation.Command carrier) {
      TypedMachine<?, ?> code = control.requireRunningCode();
      control.beforeCommand();
      return applyCommand(code, carrier, index);
    }
    if (operation instanceof Operation.Skip skip) {
      return skips.apply(skip, index);
    }
    switch (operation) {
      case Operation.Time time -> {
        appliedType = this instanceof Timed ? Timed.class : null;
        control.apply(time);
      }
      case Operation.Check check -> {
        skips.failedIndex = SkipControl.WHOLE_BATCH; // it may commit the commands before it
        checks.apply(check, index);
      }
      case Operation.Found found -> checks.apply(found, index);
      case Operation.Version raise -> {
        control.apply(raise);
        facts.requireFit(control.appliedVersion);
      }
      case Operation.Migrate raise -> {
        control.migrations.apply(raise, index);
        facts.requireFit(control.appliedVersion);
      }
      case Operation.Facts logged -> facts.apply(logged, index);
      case Operation.NewGroup _ -> control.migrations.onNewGroup();
      case Operation.Settings settings -> control.apply(settings);
      case Operation.Level level -> control.apply(level);
      default -> {
        Applied<R> applied = table.applyControl(operation, index);
        // A member that catches up can get thousands of ticks in one batch.
        if (table.rows.mustCommitKeys()) {
          skips.failedIndex = SkipControl.WHOLE_BATCH;
          commitUpTo(index);
        }
        return applied;
      }
    }
    return Applied.control(index, 0, null);
  }

  /** {@code code} is this machine, or the copy that runs at the group's version. */
  @SuppressWarnings({"unchecked", "ReferenceEquality"}) // a copy's result is converted at the end
  private <D> Applied<R> applyCommand(
      TypedMachine<D, ?> code, Operation.Command carrier, long index) throws Exception {
    D command;
    try {
      command = KeptRelease.call(code, () -> carrier.payload().decode(code.commands));
    } catch (IOException | StackOverflowError e) {
      if (table.wasSkipped(carrier)) {
        // A retry. The table answers it without the command.
        return table.applyCommand(
            carrier,
            index,
            () -> {
              throw new IllegalStateException("a skipped command must not run", e);
            });
      }
      if (e instanceof IOException undecodable) {
        Applied<R> skipped = onUndecodable(code, index, undecodable);
        // It must use up its number, or the session's later commands could never run.
        return table.isInOrderedSession(carrier) ? skips.storeAsSkipped(carrier, index) : skipped;
      }
      throw e;
    }
    control.settings.onState();
    SessionTable.Execution<R> execution = () -> (R) execute(code, command, index);
    Applied<R> applied =
        supervised == null
            ? table.applyCommand(carrier, index, execution)
            : supervised.applyCommand(carrier, index, execution);
    return code == this ? applied : withOwnResult(applied, index);
  }

  /** Converts the result of a copy for this release's callers. The stored bytes stay the copy's. */
  private Applied<R> withOwnResult(Applied<R> applied, long index) {
    if (applied.rejection != null || applied.isDuplicate() || applied.value() == null) {
      return applied;
    }
    String remedy = "correct the codec or the value of the result in the copy";
    try {
      byte[] encoded = encodeRunningResult(applied.value());
      remedy = "let the new release's result accept the old values";
      return Applied.of(results.decode(encoded), index, false, applied.clock);
    } catch (IOException
        | RuntimeException
        | StackOverflowError
        | AssertionError
        | LinkageError e) {
      // The state does not depend on the answer, and the members of the old release go on.
      String why =
          "the command was applied at index %s by the previous release's code, but this release cannot read its result (%s); %s"
              .formatted(index, e, remedy);
      return Applied.rejected(
          new RejectedException(Reason.RESULT_UNREADABLE, why), index, applied.clock);
    }
  }

  private byte[] encodeRunningResult(Object result) {
    return Objects.requireNonNull(control.runningCode()).encodeResult(result);
  }

  /**
   * The session table stores a result as the code that returned it encodes it, because this
   * release's records may trim or refuse a value. It answers retries with this release's records.
   */
  private final class TableResults implements Codec<R> {
    @Override
    public void write(R value, DataOutputStream out) throws IOException {
      out.write(encode(value));
    }

    @Override
    public R read(DataInputStream in) throws IOException {
      return results.read(in);
    }

    @Override
    public byte[] encode(R value) {
      return encodeRunningResult(value);
    }

    @Override
    public R decode(byte[] bytes) throws IOException {
      return results.decode(bytes);
    }
  }

  private <D, S> S execute(TypedMachine<D, S> code, D command, long index) throws Exception {
    appliedType = Calls.typeOf(command);
    control.calls++;
    checks.onCommand(index);
    table.replays.beginCommand();
    try {
      return KeptRelease.call(
          code, () -> code.aroundCommand(() -> applyAndBlame(code, command, index)));
    } catch (Exception failure) {
      if (!(failure instanceof RejectedException e) || !e.isForApply) {
        table.replays.onThrown(index);
        // A base class that throws something else has found a fault of its database.
        skips.hasCommandThrown = failure.equals(ownFailure);
        throw failure;
      }
      // A member of an earlier release would stop here, and could not read the stored rejection.
      if (!groupSettings().isRecorded() && groupSettings().featureLevel() == 0) {
        skips.hasCommandThrown = failure.equals(ownFailure);
        throw new IllegalStateException(
            "apply has rejected the command, which needs strict mode and feature level 3: " + e, e);
      }
      code.undoRejectedCommand();
      table.replays.onRejected(e.code());
      throw new SessionTable.Undone(e.asResult());
    } finally {
      ownFailure = null;
    }
  }

  private <D, S> S applyAndBlame(TypedMachine<D, S> code, D command, long index) throws Exception {
    try {
      return code.apply(command, index);
    } catch (Exception e) {
      ownFailure = hasDatabaseFailed() || Skips.hasForeignCause(e) ? null : e;
      throw e;
    }
  }

  /**
   * Whether the database has failed in this batch, even if the application caught that, so that the
   * commit will fail. The entry is then neither skipped automatically nor compared with its replay.
   * For a base class for a database to override; the default is false.
   */
  protected boolean hasDatabaseFailed() {
    return false;
  }

  /**
   * For a base class for a database: describes one write of the current entry, so that a replay in
   * this object can be compared with the first run. Without it only the results are compared.
   *
   * @param parts such as a key and a value. Byte arrays, strings, numbers, booleans and {@code
   *     java.time} values count; they are not kept
   */
  protected final void recordWriteForReplay(@Nullable Object... parts) {
    // The application may react to a storage error, which a replay will not meet.
    if (!ownRelease.owner().hasDatabaseFailed()) {
      ownRelease.owner().table.replays.onWrite(parts);
    }
  }

  /**
   * Runs {@link #apply(Object, long)} for one command. A base class for a database overrides this
   * to mark where the command's writes begin, and to turn a violated constraint into a {@link
   * RejectedException}.
   */
  protected R aroundCommand(Callable<R> command) throws Exception {
    return command.call();
  }

  /**
   * Discards the pending writes of the command whose {@link #aroundCommand} has just thrown, and
   * keeps those of earlier commands. The default does nothing, which is right only if {@code apply}
   * rejects before it changes anything.
   */
  protected void undoRejectedCommand() throws Exception {}

  /** The group's replicated settings, as of the entry that is being applied. */
  protected final GroupSettings groupSettings() {
    return ownRelease.owner().control.settings.current();
  }

  /**
   * Has no effect: the leader logs the feature level for every machine. A kept release may override
   * or call it.
   */
  protected boolean usesFeatureLevel() {
    return false;
  }

  /**
   * One hash for each schema step that this replica's database has run, in order; none by default.
   * Replicas with different lists are not compared. Called when the database is open.
   */
  protected List<Long> schemaFingerprints() {
    return List.of();
  }

  /**
   * The migrations as they are checked, compared and logged, for those of {@link
   * Versioned#migrations}; by default the same. A base class for a SQL database removes what it
   * does anyway, such as an outer transaction. Called on any thread.
   *
   * @param declared in the order of their versions
   */
  protected List<Migration> migrationsToLog(List<Migration> declared) {
    return declared;
  }

  /**
   * Throws {@link IllegalArgumentException} for a migration that this kind of machine cannot run,
   * which refuses the start. The default accepts methods. A base class for a SQL database overrides
   * this and {@link #runSqlMigrations}.
   */
  protected void checkMigration(Migration migration) {
    if (!migration.statements().isEmpty()) {
      throw new IllegalArgumentException(
          "the migration to version %s is SQL, but %s has no SQL database; use Migration.of"
              .formatted(migration.version(), getClass().getName()));
    }
  }

  /**
   * Runs the SQL of a raise, as the log has it, in one transaction, which it ends by calling {@code
   * commit}. All earlier entries are committed.
   *
   * @throws RejectedException to refuse the raise, for a cause that is the same on every member,
   *     after it has undone all changes
   */
  protected void runSqlMigrations(List<Migration> migrations, Migration.Action commit)
      throws Exception {
    throw new IOException(
        "the log has a SQL migration; run the same kind of machine on all members");
  }

  /**
   * Tries SQL migrations, as one raise, on an empty copy of the database. Called when that has just
   * been opened or migrated. The default finds nothing.
   *
   * @return why they would fail whatever the rows are, which refuses the raise; or null
   * @throws Exception if the trial itself fails, which refuses nothing
   */
  protected @Nullable String trySqlMigrations(List<Migration> migrations) throws Exception {
    return null;
  }

  /**
   * A SQL migration's text without what cannot change its effect, such as comments. Groups store
   * its hash, so it must never change. The default joins the statements.
   */
  protected String canonicalSql(Migration migration) {
    return String.join(";", migration.statements());
  }

  private Applied<R> onUndecodable(TypedMachine<?, ?> code, long index, IOException cause)
      throws IOException {
    // Other members may have applied it, so skipping it unasked could make this one diverge.
    if (!skipsUndecodable(index) && !code.skipsUndecodable(index)) {
      throw new IOException(
          "the command does not decode (%s). It stays in the log: restart this member with a version that reads it, or, if no member can, return true from skipsUndecodable(%s) on all of them"
              .formatted(cause, index),
          cause);
    }
    LOG.warn("skipping the undecodable command at index {}: {}", index, cause.toString());
    return Applied.rejected(
        new RejectedException(Reason.INVALID_COMMAND, "skipped: " + cause), index, null);
  }
}
