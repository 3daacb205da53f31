// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.model.GatedFeature.MIGRATION_HASHES;
import static dev.balsa.raft.model.GatedFeature.RELEASES_HAVE_ALL_JARS;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.migration.MigrationReview;
import dev.balsa.raft.service.release.KeptRelease;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a typed machine's migrations, and keeps their history in session rows. The formats are in
 * docs/6-internals/session-format.md.
 *
 * <p><b>Threads.</b> The one that applies commands; the methods of {@link MigrationControl} are for
 * any.
 */
@NullMarked
final class Migrations implements MigrationControl {
  private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);
  private static final byte[] ROW = {SessionRows.MIGRATIONS};

  private final TypedMachine<?, ?> machine;
  private final MigrationReview review = new MigrationReview();

  /** For a catalog: the lowest version for which one of this host's shards has a migration. */
  private final AtomicInteger firstOfShards = new AtomicInteger(Integer.MAX_VALUE);

  private volatile @Nullable List<Migration> own;
  private volatile Consumer<Boolean> observer = isRunning -> {};
  private volatile long group;
  private volatile LongSupplier nanoClock = () -> 0;
  private volatile boolean isShard;
  private volatile boolean isFirstRaiseRequired;
  private volatile int firstRaiseLimit = Integer.MAX_VALUE;
  private volatile BooleanSupplier isNewShard = () -> false;
  private volatile boolean hasShards;
  private volatile Supplier<@Nullable Map<Long, TypedControl>> shards = Map::of;
  private volatile long failedSqlIndex;

  /** The versions whose migrations the group has run. */
  private final List<Integer> done = new ArrayList<>();

  /** Whether the log has marked the group as new, and no command has followed. */
  private volatile boolean isNew;

  private volatile long refusals;
  private volatile int refusedVersion;

  /** Not replicated: a database's wording can differ between members. */
  private volatile @Nullable String reason;

  Migrations(TypedMachine<?, ?> machine) {
    this.machine = machine;
  }

  /** This code's migrations, by version. Read late, because the subclass must be constructed. */
  private List<Migration> own() {
    List<Migration> all = own;
    if (all == null) {
      all =
          (machine instanceof Versioned versioned ? versioned.migrations() : List.<Migration>of())
              .stream().sorted(Comparator.comparingInt(Migration::version)).toList();
      all.forEach(each -> review.addUnsupported(each.source().unsupported()));
      all = machine.migrationsToLog(all);
      int previous = 1;
      for (Migration migration : all) {
        if (migration.version() == previous
            || migration.version() > machine.control.supportedVersion()) {
          throw new IllegalArgumentException(
              "there may be one migration for each version up to supportedVersion()=%s, but the versions are %s"
                  .formatted(machine.control.supportedVersion(), versionsOf(all)));
        }
        machine.checkMigration(migration);
        previous = migration.version();
      }
      own = all;
    }
    return all;
  }

  /** The SQL of this code's migrations, without comments, by version; empty for a method. */
  SortedMap<Integer, String> texts() {
    SortedMap<Integer, String> texts = new TreeMap<>();
    own().forEach(each -> texts.put(each.version(), machine.canonicalSql(each)));
    return texts;
  }

  private static List<Migration> between(List<Migration> all, int after, int last) {
    return all.stream().filter(each -> each.version() > after && each.version() <= last).toList();
  }

  private static List<Integer> versionsOf(List<Migration> migrations) {
    return migrations.stream().map(Migration::version).toList();
  }

  // ---------------------------------------------------------------- the row

  void load(SessionRows rows) {
    byte[] stored = rows.get(ROW);
    ByteBuffer row = ByteBuffer.wrap(stored == null ? new byte[1 + 8 + 4] : stored);
    isNew = row.get() != 0;
    long count = row.getLong();
    reason = count == refusals ? reason : null;
    refusals = count;
    refusedVersion = row.getInt();
    done.clear();
    while (row.hasRemaining()) {
      done.add(row.getInt());
    }
  }

  static boolean hasRefusal(Function<byte[], byte @Nullable []> rows) {
    byte[] row = rows.apply(ROW.clone());
    return row != null && row.length > Long.BYTES && RowBytes.longAt(row, 1) > 0;
  }

  /** Called whenever the schema may have changed. */
  void review(SessionRows rows) {
    for (int version : done) {
      byte[] stored = rows.get(hashRowOf(version));
      // A migration that is missing needs no stored hash to be noticed.
      if (between(own(), version - 1, version).stream()
          .noneMatch(each -> stored == null || Arrays.equals(hashOf(each), stored))) {
        review.onEdited(version);
      }
    }
    List<Migration> pending =
        between(own(), machine.control.appliedVersion, Integer.MAX_VALUE).stream()
            .filter(each -> each.action == null)
            .toList();
    review.tryPending(
        versionsOf(pending),
        count -> machine.trySqlMigrations(pending.subList(0, count)),
        !machine.control.settings.isNewGroup());
  }

  private void storeHashes(List<Migration> applied) {
    // A member of an earlier release would lack these rows, and its state would differ.
    if (MIGRATION_HASHES.isOn(machine.groupSettings().featureLevel())) {
      applied.forEach(each -> machine.table.rows.put(hashRowOf(each.version()), hashOf(each)));
    }
  }

  private static byte[] hashRowOf(int version) {
    return ByteBuffer.allocate(ROW.length + Integer.BYTES).put(ROW).putInt(version).array();
  }

  private byte[] hashOf(Migration migration) {
    return Sha256.newDigest()
        .digest(machine.canonicalSql(migration).getBytes(StandardCharsets.UTF_8));
  }

  private void store() {
    machine.table.rows.put(
        ROW,
        Encoding.bytes(
            out -> {
              out.writeBoolean(isNew);
              out.writeLong(refusals);
              out.writeInt(refusedVersion);
              for (int version : done) {
                out.writeInt(version);
              }
            }));
  }

  /** Refuses code that would take the effect of a migration for granted, though it never ran. */
  void requireDoneUpTo(int version) throws IOException {
    for (Migration migration : between(own(), 1, version)) {
      if (!done.contains(migration.version())) {
        throw new WrongBuildException(
            "this code has a migration to version %s, but the group reached version %s without it; give the migration a version above %s. This member's data is kept"
                .formatted(migration.version(), version, version));
      }
    }
    // A build with a source copy supports the next version, also if it is older than its migration.
    // With a kept jar, the hash shows that.
    int first = machine.ownRelease.firstVersion();
    if (machine.ownRelease.copy() != null
        && machine.control.kept == null
        && done.contains(first)
        && between(own(), first - 1, first).isEmpty()) {
      throw new WrongBuildException(
          "the group has run a migration to version %s that this code lacks; start this member with the build that was raised. Its data is kept"
              .formatted(first));
    }
  }

  void onCommand() {
    if (isNew) {
      isNew = false;
      store();
    }
  }

  // ---------------------------------------------------------------- entries

  Operation entry(int version) {
    List<Migration> due = between(own(), machine.control.version(), version);
    return due.isEmpty()
        ? new Operation.Version(version)
        : new Operation.Migrate(version, refusals, hash(schemaBytes()), due);
  }

  void onNewGroup() {
    isNew = true;
    store();
  }

  void apply(Operation.Migrate raise, long index) throws Exception {
    // A delayed copy of a refused raise must not succeed after its caller has seen the refusal.
    if (raise.refusals() != refusals || raise.version() <= machine.control.appliedVersion) {
      return;
    }
    if (raise.schema() != hash(schemaBytes())) {
      throw new IOException(
          "the migration to version %s was logged for other schema steps than this member has run; no step may be appended to a machine with migrations. Move the step into a new migration, and replace this replica"
              .formatted(raise.version()));
    }
    List<Migration> due =
        between(raise.migrations(), machine.control.appliedVersion, raise.version());
    observer.accept(true);
    try {
      if (due.stream().allMatch(each -> each.statements().isEmpty())) {
        runMethods(due, raise.version());
      } else {
        runSql(due, raise.version(), index);
      }
    } finally {
      observer.accept(false);
    }
  }

  private void runMethods(List<Migration> due, int target) throws Exception {
    // Newer code may convert rows differently than the deleted copy did on the other members. Only
    // a new group needs that, and the log of a shard does not show whether it is new.
    int lowest = isNew || isShard ? machine.control.oldestRunnableVersion() : 1;
    for (int version : versionsOf(due)) {
      done.add(version);
      machine.control.apply(new Operation.Version(version));
      // The copy's method may use the copy's constants.
      TypedMachine<?, ?> code = machine.control.requireCodeAt(Math.max(version, lowest));
      List<Migration> match = between(code.control.migrations.own(), version - 1, version);
      Migration.Action action = match.isEmpty() ? null : match.get(0).action;
      if (action == null) {
        throw new IOException(
            "the log migrates to version %s, but this code has no method for that; return it from migrations()"
                .formatted(version));
      }
      long start = nanoClock.getAsLong();
      var _ =
          KeptRelease.call(
              code,
              () -> {
                action.run();
                return true;
              });
      LOG.info(
          "group {}: the migration to application version {} took {} ms",
          group,
          version,
          TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - start));
    }
    machine.control.apply(new Operation.Version(target));
    store();
  }

  private void runSql(List<Migration> due, int target, long index) throws Exception {
    // A refusal rolls back, and must not take the earlier commands with it.
    machine.skips.failedIndex = SkipControl.WHOLE_BATCH;
    machine.commitUpTo(index - 1);
    machine.skips.failedIndex = index;
    machine.checks.releaseView();
    try {
      // The version is checked only on success, so that older code can replay a refused raise.
      machine.runSqlMigrations(
          due,
          () -> {
            done.addAll(versionsOf(due));
            storeHashes(due);
            machine.control.apply(new Operation.Version(target));
            store();
            machine.commitUpTo(index);
          });
    } catch (RejectedException e) {
      refuse(target, String.valueOf(e.getMessage()));
      return;
    } catch (Exception e) {
      failedSqlIndex = index;
      throw e;
    }
    review(machine.table.rows);
  }

  void refuse(int version, String why) {
    LOG.warn("the raise to application version {} is refused: {}", version, why);
    reason = why;
    refusedVersion = version;
    long earlier = refusals; // only this thread writes it
    refusals = earlier + 1;
    store();
  }

  private byte[] schemaBytes() {
    return Encoding.bytes(
        out -> {
          for (long step : machine.schemaFingerprints()) {
            out.writeLong(step);
          }
        });
  }

  private static long hash(byte[] bytes) {
    return RowBytes.longAt(Sha256.newDigest().digest(bytes), 0);
  }

  // ---------------------------------------------------------------- for the host

  @Override
  public long digest(int version) {
    long digest = digestOfMigrations(version);
    // Two builds of one version could run different rules after the raise.
    ReleaseId id =
        Objects.requireNonNullElse(machine.control.releaseIdAt(version), ReleaseId.UNKNOWN);
    boolean hasAllJars = RELEASES_HAVE_ALL_JARS.isOn(machine.groupSettings().featureLevel());
    String release = hasAllJars ? id.hash() : id.jarHash();
    return release.isEmpty() ? digest : hash((digest + release).getBytes(StandardCharsets.UTF_8));
  }

  private long digestOfMigrations(int version) {
    List<Migration> all = between(own(), 1, version);
    if (all.isEmpty()) {
      return firstOfShards.get() <= version ? IN_SHARDS : hasShards ? NOT_IN_SHARDS : NONE;
    }
    return hash(
        Operation.CODEC.encode(new Operation.Migrate(version, 0, hash(schemaBytes()), all)));
  }

  @Override
  public @Nullable String trialFailure(int version) {
    if (isGroupEmpty()) {
      // A new shard must get the schema of the older ones, which have left such a migration out.
      String skipped = awaitsFirstRaise() ? skippedFile(version) : null;
      return skipped != null ? skipped : review.trialFailure(version);
    }
    if (machine.control.isBetweenMigrations(version)) {
      return "no release of this build has version %s, so its code would run before its last migration; raise to version %s"
          .formatted(version, machine.control.supportedVersion());
    }
    int current = machine.control.version();
    int oldest = machine.control.oldestRunnableVersion();
    for (Migration each : between(own(), current, Math.min(version, oldest - 1))) {
      // In the log, it would stop every member that lacks the copy.
      if (each.action != null) {
        return "the migration to version %s is a method, which must run in the release of that version, but this build has the code only from version %s; deploy one that has the copy of that release"
            .formatted(each.version(), oldest);
      }
    }
    String skipped = review.unsupportedBetween(current, version);
    return skipped != null ? skipped : review.trialFailure(version);
  }

  @Override
  public @Nullable String skippedFile(int version) {
    return review.unsupportedBetween(0, version);
  }

  /** Whether the group is being created, and has run no command. For any thread. */
  boolean isGroupEmpty() {
    return awaitsFirstRaise() || isNewShard.getAsBoolean();
  }

  @Override
  public void trackCreation(BooleanSupplier isBeingCreated) {
    isNewShard = isBeingCreated;
  }

  @Override
  public boolean hasSqlFailedAt(long index) {
    return index != 0 && index == failedSqlIndex;
  }

  @Override
  public @Nullable Map<Long, TypedControl> shards() {
    return shards.get();
  }

  @Override
  public void trackShards(Supplier<@Nullable Map<Long, TypedControl>> source) {
    shards = source;
  }

  @Override
  public boolean isMigration(byte[] command) {
    return command.length > 1 && command[1] == Operation.Migrate.KIND;
  }

  @Override
  public long refusals() {
    return refusals;
  }

  @Override
  public @Nullable String refusal() {
    if (refusedVersion <= machine.control.version()) {
      return null;
    }
    String known = reason;
    return known == null ? "a migration has failed; the members logged why" : known;
  }

  @Override
  public boolean awaitsFirstRaise() {
    return (!own().isEmpty() || needsFirstRaise())
        && !isShard
        && firstRaiseLimit > 1
        && machine.control.version() == 1
        && (machine.control.settings.isNewGroup() || isNew);
  }

  @Override
  public boolean needsFirstRaise() {
    return isFirstRaiseRequired || machine.ownRelease.firstVersion() > 1;
  }

  @Override
  public void requireFirstRaise() {
    isFirstRaiseRequired = true;
  }

  @Override
  public byte[] newGroupEntry() {
    return Operation.CODEC.encode(new Operation.NewGroup());
  }

  @Override
  public void observe(Consumer<Boolean> isRunning) {
    observer = isRunning;
  }

  @Override
  public void logAs(long id, LongSupplier clock) {
    group = id;
    nanoClock = clock;
  }

  @Override
  public void runAsShardOf(MigrationControl catalog) {
    isShard = true;
    if (catalog instanceof Migrations parent) {
      own().forEach(each -> parent.firstOfShards.accumulateAndGet(each.version(), Math::min));
      parent.hasShards = true;
      review.shareWarningsWith(parent.review);
    }
  }

  @Override
  public int firstRaiseLimit() {
    return firstRaiseLimit;
  }

  @Override
  public void limitFirstRaise(int version) {
    firstRaiseLimit = version;
  }
}
