// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.backup.replay.ReplaySupervisor;
import dev.balsa.raft.model.GatedFeature;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.loop.TypedParts;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.node.machine.UnsupportedVersionException;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.check.CleanStopHash;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.MachineFacts;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.parts.StartChecks;
import dev.balsa.raft.service.parts.TypedFeatures;
import dev.balsa.raft.service.release.BuildHash;
import dev.balsa.raft.service.release.KeptRelease;
import dev.balsa.raft.service.release.Release;
import dev.balsa.raft.service.release.ReleaseTraits;
import dev.balsa.raft.service.shape.Shapes;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A typed machine's replicated time and application version, which share one session row, and its
 * settings.
 *
 * <p><b>Threads.</b> The one that applies commands; the methods of {@link TypedControl} are for
 * any.
 */
@NullMarked
final class Control
    implements TypedControl, TypedParts.Source, ReplaySupervisor.Subject, SessionLimits.Source {
  private static final Logger LOG = LoggerFactory.getLogger(TypedMachine.class);

  /** Below what the longest tick leaves of a table that has filled evenly: seven eighths. */
  private static final int NEARLY_FULL_PERCENT = 85;

  private static final byte[] ROW = {SessionRows.CONTROL};
  private static final int ROW_BYTES = Long.BYTES + Integer.BYTES;
  private static final Instant LATEST = Instant.ofEpochMilli(NO_DEADLINE - 1);

  /** In milliseconds since 1970, as of the entry that is being applied. */
  long time;

  /** Whether clients' reads are running, and the time that the host has given them. */
  boolean isReading;

  private long readTime;

  /**
   * The thread that is calling the application's code, if any. Not volatile: a thread only compares
   * it with itself, and sees its own writes.
   */
  @Nullable Thread caller;

  /** Whether {@code importState} is running. */
  boolean isImporting;

  /** Counts the calls of the application's code. Not replicated. */
  long calls;

  /** Null unless the constructor has called {@code runPreviousRelease}. */
  @Nullable KeptRelease kept;

  int appliedVersion = 1;
  final RecordedSettings settings;
  final ShapeGate gate;
  final Migrations migrations;

  final TypedMachine<?, ?> machine;
  private final Shapes shapes;

  /**
   * The session of {@code execute}. It is kept with the machine, so that a handle per request does
   * not open a session per request.
   */
  final AtomicReference<@Nullable NodeSession> managedSession = new AtomicReference<>();

  /** A session that a client has opened on one node. */
  interface NodeSession {
    RaftNode<?> node();
  }

  /** Whether the deadline is checked before each command. The row then has one more byte. */
  private boolean isExact;

  /** Not replicated; saves a call of {@code nextDeadline} while the state has not changed. */
  private boolean isNothingDue;

  /** Whether the loaded state had a time, and so may have deadlines. */
  private volatile boolean hasLoadedTime;

  private volatile long publishedTime;
  private volatile long publishedDeadline = NO_DEADLINE;
  private volatile int publishedVersion = 1;
  private volatile int publishedSessions;
  private volatile long publishedSessionBytes;
  private volatile long publishedLiveBytes;
  private volatile double publishedHeapRatio;
  private volatile boolean hasLargeBound;
  private volatile boolean hasStoredKeys;
  private volatile boolean hasRejectedRecently;
  private volatile @Nullable Holdings publishedHoldings;
  volatile SessionLimits publishedLimits = SessionLimits.DEFAULT;

  Control(TypedMachine<?, ?> machine, Shapes shapes) {
    this.machine = machine;
    this.shapes = shapes;
    this.settings = new RecordedSettings(shapes);
    this.gate = new ShapeGate(settings);
    this.migrations = new Migrations(machine);
  }

  static Control of(Object machine) {
    if (machine instanceof TypedMachine<?, ?> typed) {
      return typed.ownRelease.owner().control;
    }
    throw new IllegalStateException(
        machine.getClass().getName()
            + " must extend TypedStateMachine or TypedDurableStateMachine");
  }

  /**
   * Reads a stored table's row. Called before the user's state is decoded, which may have a newer
   * format.
   */
  void load(SessionRows rows) throws IOException {
    machine.checks.load(rows);
    migrations.load(rows);
    byte[] row = rows.get(ROW);
    time = row == null ? 0 : RowBytes.longAt(row, 0);
    hasLoadedTime = time > 0;
    isExact = row != null && row.length > ROW_BYTES;
    setVersion(versionIn(rows));
    settings.load(rows, machine.schemaFingerprints());
    migrations.review(rows);
    if (runningCode() == null && !settings.isNewGroup()) {
      LOG.warn(
          "this member's state has application version {}, but its code runs only from version {}. It rejects commands until the raise, and stops at one that is already in the log; raise the version, or start it with a build that has the earlier release",
          appliedVersion,
          oldestRunnableVersion());
    }
  }

  void apply(Operation.Settings entry) throws IOException {
    // From here on, a database may have rejected commands that this machine would apply.
    if (machine instanceof TypedStateMachine
        && machine.schemaFingerprints().isEmpty()
        && !entry.schemaSteps().isEmpty()) {
      String why =
          "all members have had a SQL schema, which may have rejected commands that a machine on the heap would accept; start this member with the database again, or restore a backup from before the move. Its data is kept";
      // At level 8 a group could return to the heap behind this entry, and its log must still open.
      if (GatedFeature.RECORDED_FACTS.isOn(machine.table.rows.featureLevel())) {
        machine.skips.failedIndex = 0; // the entry is valid, so the member stops and offers no skip
        throw new WrongBuildException(why);
      }
      LOG.warn(why);
    }
    settings.apply(entry, machine.table.rows);
  }

  void apply(Operation.Level entry) {
    // A leader that is still replaying its log can take an old group for a new one.
    if (entry.grantsLargeBound() && machine.table.rows.featureLevel() == 0) {
      machine.table.grantLargeBound();
    }
    settings.apply(entry, machine.table.rows);
    isNothingDue = false; // nextDeadline may depend on the level
  }

  @Override
  public long buildHash() {
    return BuildHash.of(machine.getClass());
  }

  @Override
  public Optional<MachineFacts> facts() {
    return machine instanceof TypedDurableStateMachine
        ? Optional.of(machine.facts)
        : Optional.empty();
  }

  @Override
  public SettingsControl settingsControl() {
    return settings;
  }

  void apply(Operation.Version entry) throws IOException {
    setVersion(Math.max(appliedVersion, entry.version()));
    store();
  }

  /** The application version of a stored table. */
  static int versionIn(SessionRows rows) {
    byte[] row = rows.get(ROW);
    return row == null ? 1 : ByteBuffer.wrap(row).getInt(Long.BYTES);
  }

  static long timeAfter(Operation.Time entry, long time) {
    return Math.max(time, Math.max(time + entry.elapsedMillis(), entry.floorMillis()));
  }

  /** Advances the time, and returns the machine's deadline. */
  long applyWithoutTimer(Operation.Time entry) throws Exception {
    // The members that have the copy may call its onTime here, which the log does not show. An
    // overdue deadline fires even if the time stays. See hasNoTimerYet for the entries that pass.
    if (entry.isExact() || (hasLoadedTime && !migrations.awaitsFirstRaise())) {
      var _ = requireRunningCode();
    }
    time = timeAfter(entry, time);
    isExact = entry.isExact();
    isNothingDue = false;
    store();
    return nextDeadline();
  }

  void apply(Operation.Time entry) throws Exception {
    isNothingDue = !maybeFire(applyWithoutTimer(entry));
  }

  /** The machine or copy that runs commands and timers now; null if that copy was deleted. */
  @Nullable TypedMachine<?, ?> runningCode() {
    return machine.ownRelease.at(appliedVersion);
  }

  TypedMachine<?, ?> requireRunningCode() throws IOException {
    return requireCodeAt(appliedVersion);
  }

  TypedMachine<?, ?> requireCodeAt(int version) throws IOException {
    TypedMachine<?, ?> code = machine.ownRelease.at(version);
    // Newer rules would give this member other rows than the entry has given the others.
    if (code == null) {
      machine.skips.failedIndex = 0; // the entry is valid, so the member stops and offers no skip
      int oldest = oldestRunnableVersion();
      throw new WrongBuildException(
          "the group uses application version %s here, but this build has the code only from version %s; start the build that the group ran at version %s. This member's data is kept"
              .formatted(version, oldest, version));
    }
    return code;
  }

  /**
   * The version from which all code that may yet run this command decodes it; 1 if that holds now.
   * The group can be raised while the command is on its way into the log. For any thread.
   */
  int versionNeededFor(byte[] command) {
    Release<TypedMachine<?, ?>> newer = machine.ownRelease;
    while (newer.firstVersion() > publishedVersion) {
      Release<TypedMachine<?, ?>> copy = newer.copy();
      if (copy == null) {
        // In the log, it would stop every member. A new group is raised before its first command.
        return migrations.isGroupEmpty() ? 1 : newer.firstVersion();
      } else if (!copy.machine().control.decodes(command)) {
        return newer.firstVersion();
      }
      newer = copy;
    }
    return 1;
  }

  private boolean decodes(byte[] command) {
    return KeptRelease.call(machine, () -> DecodeCheck.decodes(commands(), command));
  }

  ReleaseTraits traits() {
    return new ReleaseTraits(
        machine.getClass().getName(),
        KeptRelease.isKept(machine),
        supportedVersion(),
        usesTime(),
        shapes,
        migrations.texts());
  }

  @Override
  public List<Object> earlierReleases() {
    loadKeptRelease(null);
    return machine.ownRelease.chain().stream().skip(1).<Object>map(Release::machine).toList();
  }

  @Override
  public boolean runsPreviousRelease() {
    return kept != null;
  }

  @Override
  public boolean hasKeptRelease() {
    return kept != null && kept.hasPrevious();
  }

  @Override
  public void loadKeptRelease(@Nullable Path directory) {
    try {
      if (hasKeptRelease() && machine.ownRelease.copy() == null) {
        machine.loadKeptRelease(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  @Override
  public @Nullable Object newKeptMachine() {
    try {
      return kept == null || !kept.hasPrevious() ? null : kept.newMachine(null);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  @Override
  public @Nullable String releaseAt(int version) {
    return Objects.toString(releaseIdAt(version), null);
  }

  @Nullable ReleaseId releaseIdAt(int version) {
    return kept == null ? ReleaseId.UNKNOWN : kept.idAt(version);
  }

  @Override
  public boolean isReleaseProvisional() {
    // A new shard stays at the catalog's version, which may be that of the kept release.
    return migrations.awaitsFirstRaise()
        || (migrations.isGroupEmpty() && isBetweenMigrations(publishedVersion));
  }

  /**
   * Whether the release that runs at this version has a later migration, and expects its effect.
   */
  boolean isBetweenMigrations(int version) {
    TypedMachine<?, ?> code = machine.ownRelease.at(version);
    return code != null && code.control.kept != null && version < code.control.supportedVersion();
  }

  @Override
  public int oldestRunnableVersion() {
    loadKeptRelease(null);
    return machine.ownRelease.oldestVersion();
  }

  /** Commands share a time entry, and an earlier one may have set a deadline that is overdue. */
  void beforeCommand() throws Exception {
    migrations.onCommand();
    if (isExact && !isNothingDue) {
      maybeFire(nextDeadline());
    }
    isNothingDue = false;
  }

  /**
   * It may be {@code onTime} that failed. The next time entry finds out, and can be skipped too.
   */
  void onCommandSkipped() {
    if (isExact) {
      isExact = false;
      store();
    }
  }

  private boolean maybeFire(long deadline) throws Exception {
    if (runningCode() instanceof Timed timed && machine.skips.postpone(deadline) <= time) {
      calls++;
      return KeptRelease.call(
          timed,
          () -> {
            timed.onTime(Instant.ofEpochMilli(time));
            return true;
          });
    }
    return false;
  }

  private void setVersion(int version) throws IOException {
    // Older code could apply a known command differently, and diverge without an error.
    if (version > supportedVersion()) {
      throw new UnsupportedVersionException(version, supportedVersion());
    }
    migrations.requireDoneUpTo(version);
    appliedVersion = version;
    isNothingDue = false;
    settings.onVersion(version);
  }

  private void store() {
    machine.table.rows.put(
        ROW,
        ByteBuffer.allocate(isExact ? ROW_BYTES + 1 : ROW_BYTES)
            .putLong(time)
            .putInt(appliedVersion)
            .array());
  }

  private long nextDeadline() throws Exception {
    calls++;
    Instant deadline =
        runningCode() instanceof Timed timed
            ? KeptRelease.call(timed, timed::nextDeadline).orElse(LATEST)
            : LATEST;
    if (!deadline.isBefore(LATEST)) {
      return NO_DEADLINE;
    }
    // Rounded up, so that onTime never runs before the deadline.
    return deadline.isBefore(Instant.EPOCH) ? 0 : deadline.plusNanos(999_999).toEpochMilli();
  }

  /** Shows the host the state after a batch or a restore. */
  void publish() throws IOException {
    Thread outer = enter();
    try {
      publishedDeadline = machine.skips.postpone(nextDeadline());
    } catch (Exception e) {
      throw new IOException("nextDeadline threw " + e, e);
    } finally {
      caller = outer;
    }
    publishedTime = time;
    publishedVersion = appliedVersion;
    SessionRows rows = machine.table.rows;
    publishedSessions = rows.sessions();
    publishedSessionBytes = rows.bytes();
    publishedLiveBytes = rows.liveBytes();
    publishedHeapRatio = (double) rows.sessionBytes() / rows.maxSessionBytes();
    hasLargeBound = rows.hasLargeBound();
    hasStoredKeys = rows.hasStoredKeys();
    hasRejectedRecently = machine.table.hasRejectedRecently();
    publishedHoldings = rows.holdings;
    publishedLimits = rows.limits;
  }

  /** Makes this thread the {@link #caller}, and returns the value to restore afterwards. */
  @Nullable Thread enter() {
    Thread outer = caller;
    caller = Thread.currentThread();
    return outer;
  }

  /** The time that the running call of the machine sees. */
  long now() {
    return isReading ? Math.max(time, readTime) : time;
  }

  @Override
  public void runReads(long epochMillis, Runnable reads) {
    calls++;
    readTime = epochMillis;
    isReading = true;
    Thread outer = enter();
    try {
      reads.run();
    } finally {
      isReading = false;
      caller = outer;
    }
  }

  @Override
  public byte[] encodeResult(@Nullable Object result) {
    return result == null ? new byte[0] : machine.encodeResult(result);
  }

  @Override
  public boolean differsFromInitialState() {
    // With its keys and sessions, it would take replayed commands for duplicates.
    return machine instanceof TypedStateMachine<?, ?, ?> onHeap
        && (!machine.table.rows.isEmpty() || onHeap.hasLeftInitialState());
  }

  @Override
  public SessionLimits appliedLimits() {
    return publishedLimits;
  }

  @Override
  public int openSessions() {
    return publishedSessions;
  }

  @Override
  public long sessionBytes() {
    return publishedSessionBytes;
  }

  @Override
  public long liveSessionBytes() {
    return publishedLiveBytes;
  }

  @Override
  public double sessionHeapRatio() {
    Holdings holdings = publishedHoldings;
    return holdings == null || !hasLargeBound
        ? 0
        : Math.max(
            publishedHeapRatio, holdings.highestSessionRatio(publishedLimits.maxSessionBytes()));
  }

  @Override
  public boolean keepsKeysInDatabase() {
    return hasStoredKeys;
  }

  @Override
  public Optional<Share> fullestSessionShare() {
    Holdings holdings = publishedHoldings;
    return holdings == null ? Optional.empty() : holdings.fullest(publishedLimits);
  }

  @Override
  public int sessionTablePercent() {
    SessionLimits limits = publishedLimits;
    double ofBytes = Math.max(sessionHeapRatio(), (double) publishedLiveBytes / limits.maxBytes);
    double ofSessions = (double) publishedSessions / limits.maxSessions;
    double ofShare = fullestSessionShare().map(Share::usedRatio).orElse(0.0);
    return (int) (100 * Math.max(ofShare, Math.max(ofBytes, ofSessions)));
  }

  @Override
  public boolean isSessionTableFull() {
    // Each tick frees a little. A report that ended then would never last long enough for an alert.
    return sessionTablePercent() >= (hasRejectedRecently ? NEARLY_FULL_PERCENT : 100);
  }

  @Override
  public int supportedVersion() {
    int supported = machine instanceof Versioned versioned ? versioned.supportedVersion() : 1;
    if (supported < 1) {
      throw new IllegalArgumentException(
          "supportedVersion() must be at least 1, but is " + supported);
    }
    return Math.max(supported, machine.ownRelease.firstVersion());
  }

  @Override
  public int version() {
    return publishedVersion;
  }

  @Override
  public int appliedVersion() {
    return appliedVersion;
  }

  @Override
  public byte[] versionEntry(int version) {
    return Operation.CODEC.encode(migrations.entry(version));
  }

  Codec<?> commands() {
    return machine.commandCodec();
  }

  @Override
  public Optional<RuntimeException> rejectionOf(byte[] entry, boolean acceptsRawCommands) {
    if (acceptsRawCommands && DecodeCheck.isForWrapper(entry, commands())) {
      return Optional.empty();
    }
    return Optional.ofNullable(DecodeCheck.rejectionOf(entry, this));
  }

  @Override
  public MigrationControl migrationControl() {
    return migrations;
  }

  @Override
  public @Nullable Class<?> takeAppliedType() {
    Class<?> type = machine.appliedType;
    machine.appliedType = null;
    return type;
  }

  @Override
  public boolean isInternal(byte[] entry) {
    return !Operation.mayRunCommand(entry);
  }

  @Override
  public boolean hasRun(@Nullable Object result) {
    return !(result instanceof Applied<?> applied) || applied.hasRun();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a wrapper may define equals
  public boolean allowsEarlyEnd(StateMachine<?> running) {
    return running == machine;
  }

  @Override
  public boolean usesTime() {
    return machine instanceof Timed;
  }

  @Override
  public byte[] timeEntry(long elapsedMillis, long floorMillis) {
    return Operation.CODEC.encode(new Operation.Time(elapsedMillis, floorMillis));
  }

  @Override
  public byte[] exactTimeEntry(long elapsedMillis, long floorMillis) {
    return Operation.CODEC.encode(new Operation.Time(elapsedMillis, floorMillis, true));
  }

  @Override
  public boolean isTimeSuspended() {
    return publishedVersion < oldestRunnableVersion()
        && publishedTime > 0
        && !migrations.awaitsFirstRaise();
  }

  @Override
  public boolean hasNoTimerYet() {
    return publishedVersion < oldestRunnableVersion()
        || (publishedVersion == 1
            && publishedDeadline == NO_DEADLINE
            && migrations.needsFirstRaise()
            && migrations.isGroupEmpty());
  }

  @Override
  public CheckControl checks() {
    return machine.checks;
  }

  @Override
  public SkipControl skipper() {
    return machine.skips;
  }

  @Override
  public void supervise(ReplaySupervisor supervisor) {
    machine.supervise(supervisor);
  }

  @Override
  public Optional<Transactions> transactions() {
    return machine.transactions();
  }

  @Override
  public long nowMillis() {
    return publishedTime;
  }

  @Override
  public long deadlineMillis() {
    return publishedDeadline;
  }

  @Override
  public boolean canDecode(byte[] command) {
    try {
      var _ = KeptRelease.call(machine, () -> machine.commandCodec().decode(command));
      return true;
    } catch (IOException | RuntimeException unknown) {
      return false;
    }
  }

  @Override
  public TypedParts attach(TypedParts.Wiring group) {
    return new TypedFeatures(this, group);
  }

  @Override
  public void checkStart(HostContext context, long group, long applied, RecoveredLog log)
      throws IOException {
    StartChecks.requireFittingShapes(context, group, this, applied, log);
    StartChecks.requireWorkingMigrations(group, this, log);
  }

  @Override
  public void onImport() {
    settings.onImport();
  }

  @Override
  public Consumer<Status> compareWithLastBuild(
      HostContext context, long group, long founding, long applied) {
    long build = buildHash();
    return build == 0
        ? last -> {}
        : new CleanStopHash(context, group, founding, build, machine.checks, applied)::onStop;
  }

  @Override
  public boolean isComparingWithLastBuild() {
    return machine.checks.isExpecting();
  }

  @Override
  public void enforceFacts(String accepted, Consumer<String> onRefusal) {
    facts().ifPresent(facts -> facts.enforce(accepted, onRefusal));
  }

  @Override
  public boolean hasFacts(long lastIndex) {
    return facts().orElseThrow().state(lastIndex) != MachineFacts.State.MISSING;
  }

  @Override
  public boolean lacksFeatureLevel(int level) {
    return settings.lacksFeatureLevel(level);
  }

  @Override
  public boolean isMigration(byte[] command) {
    return migrations.isMigration(command);
  }

  @Override
  public Findings findings() {
    return machine.checks.findings();
  }
}
