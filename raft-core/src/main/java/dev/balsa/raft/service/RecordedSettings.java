// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.model.GatedFeature.KEYS_IN_DATABASE;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shapes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings and record shapes that a group has logged, and those that this member states. A
 * statement and the stored row both have the format of the log entry.
 *
 * <p><b>Threads.</b> The one that applies commands changes it; any may read it.
 */
@NullMarked
final class RecordedSettings implements SettingsControl, Shapes.Source {
  private static final Logger LOG = LoggerFactory.getLogger(RecordedSettings.class);
  private static final byte[] ROW = {SessionRows.SETTINGS};
  private static final byte[] LEVEL_ROW = {SessionRows.LEVEL};

  private final Shapes ownShapes;
  private volatile List<Long> ownSchema = List.of();
  private volatile int version = 1;
  private volatile GroupSettings current = GroupSettings.NONE;
  private volatile Shapes shapes = Shapes.NONE;

  /** The shapes, unless they are provisional and have additions that this member lacks. */
  private volatile Shapes bindingShapes = Shapes.NONE;

  /** Whether this member's schema or shapes differ from the recorded ones. */
  private volatile boolean differs;

  private volatile boolean hasState;
  private volatile boolean isImported;

  /** Whether the machines of all members can keep the idempotency keys off the heap. */
  volatile boolean hasDiskForKeys;

  RecordedSettings(Shapes own) {
    if (own.isRecordable()) {
      ownShapes = own;
    } else {
      LOG.warn(
          "the records of the commands {} take over {} bytes to describe, or nest too deeply; changes to them are not detected",
          own.commands().name(),
          Shapes.MAX_BYTES);
      ownShapes = Shapes.NONE;
    }
    compare();
  }

  GroupSettings current() {
    return current;
  }

  Shapes shapes() {
    return bindingShapes;
  }

  @Override
  public Shapes ownShapes() {
    return ownShapes;
  }

  boolean statesCommands() {
    return ownShapes.commands().kind() != Shape.Kind.OPAQUE;
  }

  void load(SessionRows rows, List<Long> schema) throws IOException {
    byte[] stored = rows.get(ROW);
    ownSchema = List.copyOf(schema);
    if (stored == null) {
      current = GroupSettings.NONE;
      shapes = Shapes.NONE;
      compare();
    } else {
      set((Operation.Settings) Operation.CODEC.decode(stored));
    }
    setLevel(rows.featureLevel());
  }

  void apply(Operation.Level entry, SessionRows rows) {
    setLevel(Math.max(current.featureLevel(), entry.level()));
    rows.put(LEVEL_ROW, ByteBuffer.allocate(Integer.BYTES).putInt(current.featureLevel()).array());
  }

  private void setLevel(int level) {
    GroupSettings now = current;
    current =
        new GroupSettings(
            now.isRecorded(), now.isStrict(), now.schemaSteps(), level, now.keepsSqlConversions());
  }

  @Override
  public boolean lacksFeatureLevel(int level) {
    return current.featureLevel() < level;
  }

  @Override
  public byte[] featureLevelEntry(int level) {
    // An older group has recorded a lower level first.
    boolean grantsLargeBound =
        hasDiskForKeys && KEYS_IN_DATABASE.isOn(level) && current.featureLevel() == 0;
    return Operation.CODEC.encode(new Operation.Level(level, grantsLargeBound));
  }

  void apply(Operation.Settings entry, SessionRows rows) throws IOException {
    Operation.Settings merged =
        new Operation.Settings(
            current.isStrict() || entry.isStrict(),
            current.isStrict() ? current.keepsSqlConversions() : entry.keepsSqlConversions(),
            entry.schemaSteps(),
            entry.shapes() == null ? shapes : entry.shapes());
    set(merged);
    rows.put(ROW, Operation.CODEC.encode(merged));
  }

  private void set(Operation.Settings settings) throws IOException {
    Shapes next = Objects.requireNonNullElse(settings.shapes(), Shapes.NONE);
    require(next);
    shapes = next;
    current =
        new GroupSettings(
            true,
            settings.isStrict(),
            settings.schemaSteps(),
            current.featureLevel(),
            settings.keepsSqlConversions());
    compare();
  }

  void onVersion(int inUse) {
    version = inUse;
    compare();
  }

  /** The machine has applied a command, or holds a state. */
  void onState() {
    if (!hasState) {
      hasState = true;
    }
  }

  private void compare() {
    bindingShapes = ownShapes.conflictWith(shapes) == null ? shapes : Shapes.NONE;
    differs = !ownSchema.equals(current.schemaSteps()) || !ownShapes.at(version).equals(shapes);
  }

  private void require(Shapes recorded) throws IOException {
    // Other records would decode the same bytes differently, or write bytes that stop the peers.
    String conflict = ownShapes.conflictWith(recorded);
    // A member that was not asked may lack what the majority has added, and is not locked out.
    if (conflict != null
        && !(recorded.isProvisional()
            && recorded.conflictWith(ownShapes.at(recorded.version())) == null)) {
      throw new WrongBuildException(
          "this member's records do not match the group's: %s. Start it with the records that the other members have; its data is kept. To extend a record, append a component with @Since"
              .formatted(conflict));
    }
  }

  @Override
  public boolean isNewGroup() {
    return !hasState && !current.isRecorded();
  }

  @Override
  public void onImport() {
    isImported = true;
  }

  @Override
  public boolean isNewImport() {
    return isImported && !current.isRecorded();
  }

  @Override
  public boolean isRecorded() {
    return current.isRecorded();
  }

  @Override
  public boolean isStrict() {
    return current.isStrict();
  }

  @Override
  public boolean wantsChange(boolean strict) {
    return differs || (strict && !current.isStrict());
  }

  @Override
  public byte[] statement(boolean strict) {
    return Operation.CODEC.encode(new Operation.Settings(strict, ownSchema, ownShapes));
  }

  @Override
  public boolean hasOldRows() {
    return !ownSchema.isEmpty() && !current.isStrict() && !isNewGroup() && !isNewImport();
  }

  @Override
  public byte @Nullable [] entry(
      Collection<byte[]> statements, boolean isComplete, boolean includesShapes) {
    List<Operation.Settings> all =
        statements.stream().map(RecordedSettings::parse).filter(Objects::nonNull).toList();
    if (all.isEmpty() || all.size() < statements.size()) {
      return null;
    }
    GroupSettings now = current;
    // Only its founder knows an import from a group that has run without strict mode.
    boolean isAsked = isNewImport() || all.stream().allMatch(Operation.Settings::isStrict);
    boolean strict = now.isStrict() || isAsked;
    List<Long> schema =
        agreedSteps(all.stream().map(Operation.Settings::schemaSteps).distinct().toList());
    Shapes agreed =
        includesShapes ? agreed(all.stream().map(this::usableShapes).distinct().toList()) : shapes;
    // The member that is down must meet them before the first command, which it could misread.
    agreed = isComplete ? agreed : agreed.provisional();
    boolean hasShapes = !agreed.equals(shapes);
    if (strict == now.isStrict() && schema.equals(now.schemaSteps()) && !hasShapes) {
      return null;
    }
    return Operation.CODEC.encode(
        new Operation.Settings(strict, strict && hasOldRows(), schema, hasShapes ? agreed : null));
  }

  /**
   * During a deploy, the steps that all members have run. Without them, a group that is created
   * then could not reject any violation.
   */
  private List<Long> agreedSteps(List<List<Long>> stated) {
    List<Long> shortest = Collections.min(stated, Comparator.comparingInt(List::size));
    boolean isShared =
        stated.stream().allMatch(steps -> steps.subList(0, shortest.size()).equals(shortest));
    return stated.size() == 1 || (isShared && shortest.size() > current.schemaSteps().size())
        ? shortest
        : current.schemaSteps();
  }

  /** The shapes that may be recorded without locking out any member that has stated its own. */
  private Shapes agreed(List<Shapes> stated) {
    if (stated.size() == 1) {
      return stated.get(0);
    }
    // A group that is created in the middle of a deploy still needs a guard for the older members.
    boolean isOpen = shapes.equals(Shapes.NONE) || shapes.isProvisional();
    for (Shapes base : isOpen ? stated : List.<Shapes>of()) {
      if (stated.stream().allMatch(other -> other.isExtensionOf(base))) {
        return base;
      }
    }
    return shapes;
  }

  @Override
  public Map<Long, byte[]> outliers(Map<Long, byte[]> statements, int members) {
    return outliers(statements, agreeing -> 2 * agreeing.size() > members);
  }

  @Override
  public Map<Long, byte[]> outliers(Map<Long, byte[]> statements, Membership members) {
    // Outliers stop. If learners counted, they could stop a quorum of the voters.
    return outliers(statements, agreeing -> Quorum.of(members).isMetBy(agreeing::contains));
  }

  private Map<Long, byte[]> outliers(Map<Long, byte[]> statements, Predicate<List<Long>> prevails) {
    Map<Long, byte[]> outliers = new TreeMap<>();
    if (shapes.version() >= version) {
      return outliers; // each member checks itself against the recorded shapes
    }
    Map<Long, Shapes> stated = new TreeMap<>();
    statements.forEach((member, bytes) -> stated.put(member, usableShapes(parse(bytes))));
    for (Shapes common : stated.values()) {
      List<Long> agreeing =
          stated.keySet().stream().filter(id -> common.equals(stated.get(id))).toList();
      if (prevails.test(agreeing)) {
        stated.forEach(
            (member, theirs) -> {
              // One direction alone is an addition, which a rolling deploy may make.
              if (theirs.conflictWith(common) != null && common.conflictWith(theirs) != null) {
                outliers.put(member, entryOf(common));
              }
            });
        break;
      }
    }
    return outliers;
  }

  private Shapes usableShapes(Operation.@Nullable Settings statement) {
    Shapes stated = statement == null ? null : statement.shapes();
    return stated == null ? Shapes.NONE : stated.at(version);
  }

  @Override
  public byte @Nullable [] recordedShapes() {
    Shapes recorded = shapes;
    return recorded.equals(Shapes.NONE) ? null : entryOf(recorded);
  }

  private static byte[] entryOf(Shapes shapes) {
    return Operation.CODEC.encode(new Operation.Settings(false, List.of(), shapes));
  }

  @Override
  public boolean hasShapes() {
    return !ownShapes.equals(Shapes.NONE);
  }

  @Override
  public boolean carriesShapes(byte[] entry) {
    Operation.Settings settings = parse(entry);
    return settings != null && settings.shapes() != null;
  }

  @Override
  public void checkShapes(byte[] entry) throws IOException {
    Operation.Settings settings = parse(entry);
    Shapes carried = settings == null ? null : settings.shapes();
    if (carried != null) {
      require(carried);
    }
  }

  /** Null for another kind of entry, or malformed bytes. */
  private static Operation.@Nullable Settings parse(byte[] bytes) {
    try {
      return bytes.length > 1 && bytes[1] == Operation.SETTINGS_KIND
          ? (Operation.Settings) Operation.CODEC.decode(bytes)
          : null;
    } catch (IOException e) {
      return null;
    }
  }
}
