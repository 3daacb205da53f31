// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.MachineControl;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * A typed machine's replicated time and application version. Both are stored in one session row.
 *
 * <p><b>Threads.</b> The one that applies commands; the methods of {@link MachineControl} are for
 * any.
 */
@NullMarked
final class Control implements MachineControl {
  private static final byte[] ROW = {SessionRows.CONTROL};
  private static final byte[] SETTINGS_ROW = {SessionRows.SETTINGS};
  private static final Instant LATEST = Instant.ofEpochMilli(NO_DEADLINE - 1);

  /** In milliseconds since 1970, as of the entry that is being applied. */
  long time;

  int appliedVersion = 1;
  GroupSettings settings = GroupSettings.NONE;

  private final TypedMachine<?, ?> machine;
  private volatile long publishedTime;
  private volatile long publishedDeadline = NO_DEADLINE;
  private volatile int publishedVersion = 1;

  Control(TypedMachine<?, ?> machine) {
    this.machine = machine;
  }

  static Control of(Object machine) {
    if (machine instanceof TypedMachine<?, ?> typed) {
      return typed.control;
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
    byte[] row = rows.get(ROW);
    time = row == null ? 0 : SessionRows.longAt(row, 0);
    setVersion(row == null ? 1 : ByteBuffer.wrap(row).getInt(Long.BYTES));
    byte[] stored = rows.get(SETTINGS_ROW);
    settings = GroupSettings.NONE;
    if (stored != null) {
      setSettings((Operation.Settings) Operation.CODEC.decode(stored));
    }
  }

  void apply(Operation.Settings entry) {
    Operation.Settings merged =
        new Operation.Settings(settings.isStrict() || entry.isStrict(), entry.schemaSteps());
    setSettings(merged);
    machine.table.rows.put(SETTINGS_ROW, Operation.CODEC.encode(merged));
  }

  private void setSettings(Operation.Settings entry) {
    settings = new GroupSettings(true, entry.isStrict(), entry.schemaSteps());
  }

  void apply(Operation.Version entry) throws IOException {
    setVersion(Math.max(appliedVersion, entry.version()));
    store();
  }

  void apply(Operation.Time entry) throws Exception {
    time = Math.max(time, Math.max(time + entry.elapsedMillis(), entry.floorMillis()));
    store();
    if (machine instanceof Timed timed && nextDeadline() <= time) {
      timed.onTime(Instant.ofEpochMilli(time));
    }
  }

  private void setVersion(int version) throws IOException {
    // Older code could apply a known command differently, and diverge without an error.
    if (version > supportedVersion()) {
      throw new IOException(
          "the group uses application version %s, but this member supports only version %s; start this member with the newer version of the service. Its data is kept"
              .formatted(version, supportedVersion()));
    }
    appliedVersion = version;
  }

  private void store() {
    machine.table.rows.put(
        ROW,
        ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
            .putLong(time)
            .putInt(appliedVersion)
            .array());
  }

  private long nextDeadline() throws Exception {
    Instant deadline =
        machine instanceof Timed timed ? timed.nextDeadline().orElse(LATEST) : LATEST;
    if (!deadline.isBefore(LATEST)) {
      return NO_DEADLINE;
    }
    // Rounded up, so that onTime never runs before the deadline.
    return deadline.isBefore(Instant.EPOCH) ? 0 : deadline.plusNanos(999_999).toEpochMilli();
  }

  /** Shows the host the state after a batch or a restore. */
  void publish() throws IOException {
    try {
      publishedDeadline = nextDeadline();
    } catch (Exception e) {
      throw new IOException("nextDeadline threw " + e, e);
    }
    publishedTime = time;
    publishedVersion = appliedVersion;
  }

  @Override
  public int supportedVersion() {
    int supported = machine instanceof Versioned versioned ? versioned.supportedVersion() : 1;
    if (supported < 1) {
      throw new IllegalArgumentException(
          "supportedVersion() must be at least 1, but is " + supported);
    }
    return supported;
  }

  @Override
  public int version() {
    return publishedVersion;
  }

  @Override
  public byte[] versionEntry(int version) {
    return Operation.CODEC.encode(new Operation.Version(version));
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
  public long nowMillis() {
    return publishedTime;
  }

  @Override
  public long deadlineMillis() {
    return publishedDeadline;
  }
}
