// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.codec.Payload;
import dev.balsa.raft.service.shape.Shapes;
import dev.balsa.raft.spi.SkipId;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A log entry of a typed state machine. The format is in docs/6-internals/session-format.md. */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // operations are never compared or shared
sealed interface Operation {
  int VERSION = 1;
  int MAX_KEY_LENGTH = 255;
  int SETTINGS_KIND = 12;
  int OWNED_KIND = 16;
  int OWNED_HEADER_BYTES = 4 + Long.BYTES;

  /** Commands in sessions are nearly all entries, so they skip the streams. */
  Codec<Operation> CODEC =
      new Codec<>() {
        @Override
        public void write(Operation operation, DataOutputStream out) throws IOException {
          Operation.write(operation, out);
        }

        @Override
        public Operation read(DataInputStream in) throws IOException {
          return Operation.read(in);
        }

        @Override
        public byte[] encode(Operation operation) {
          return operation instanceof Sequenced sequenced
              ? sequenced.toEntry()
              : Codec.super.encode(operation);
        }

        @Override
        public Operation decode(byte[] entry) throws IOException {
          Sequenced sequenced = Sequenced.ofEntry(entry);
          return sequenced != null ? sequenced : Codec.super.decode(entry);
        }
      };

  /** An operation that carries a command of the user's. */
  sealed interface Command extends Operation {
    Payload payload();
  }

  record Plain(Payload payload) implements Command {
    Plain(byte[] payload) {
      this(Payload.of(payload));
    }
  }

  record Keyed(String key, Payload payload) implements Command {
    Keyed(String key, byte[] payload) {
      this(key, Payload.of(payload));
    }

    public Keyed {
      if (key.isEmpty() || key.length() > MAX_KEY_LENGTH) {
        throw new IllegalArgumentException(
            "an idempotency key must have 1 to %s characters, but has %s"
                .formatted(MAX_KEY_LENGTH, key.length()));
      }
    }
  }

  /** A keyed command of a call whose attempts can only be applied above {@code afterIndex}. */
  record Retry(long afterIndex, Keyed keyed) implements Command {
    @Override
    public Payload payload() {
      return keyed.payload();
    }
  }

  /** As {@link Retry}, but also guards a key from before the call. */
  record Fenced(long afterIndex, Keyed keyed) implements Command {
    @Override
    public Payload payload() {
      return keyed.payload();
    }
  }

  record Sequenced(long session, long sequence, long acknowledged, Payload payload)
      implements Command {
    private static final byte KIND = 2;
    private static final int HEADER_BYTES = 2 + 3 * Long.BYTES;

    Sequenced(long session, long sequence, long acknowledged, byte[] payload) {
      this(session, sequence, acknowledged, Payload.of(payload));
    }

    public Sequenced {
      if (acknowledged < 0 || sequence <= acknowledged) {
        throw new IllegalArgumentException(
            "0 <= acknowledged < sequence must hold (acknowledged=%s, sequence=%s)"
                .formatted(acknowledged, sequence));
      }
    }

    private byte[] toEntry() {
      return ByteBuffer.allocate(HEADER_BYTES + payload.length())
          .put((byte) VERSION)
          .put(KIND)
          .putLong(session)
          .putLong(sequence)
          .putLong(acknowledged)
          .put(payload.array(), payload.offset(), payload.length())
          .array();
    }

    /** Null unless the entry is a valid one of this kind. */
    private static @Nullable Sequenced ofEntry(byte[] entry) {
      if (entry.length < HEADER_BYTES || entry[0] != VERSION || entry[1] != KIND) {
        return null;
      }
      long sequence = RowBytes.longAt(entry, 2 + Long.BYTES);
      long acknowledged = RowBytes.longAt(entry, 2 + 2 * Long.BYTES);
      if (acknowledged < 0 || sequence <= acknowledged) {
        return null;
      }
      Payload payload = new Payload(entry, HEADER_BYTES);
      return new Sequenced(RowBytes.longAt(entry, 2), sequence, acknowledged, payload);
    }
  }

  /** A command on behalf of a caller. */
  record OwnedCommand(SessionOwner owner, Command command) implements Command {
    @Override
    public Payload payload() {
      return command.payload();
    }
  }

  /** {@link Open} or {@link Close} on behalf of a caller. */
  record OwnedControl(SessionOwner owner, Operation control) implements Operation {}

  /** Opens a session. */
  record Open(boolean isOrdered) implements Operation {
    static final int ORDERED_KIND = 24;

    public Open() {
      this(false);
    }
  }

  record Close(long session) implements Operation {}

  /**
   * States that {@code millis} have passed since the session clock read {@code from}. It leaves
   * keys whose time is above {@code lastKeyMillis} to a later tick, which needs feature level 9.
   */
  record Tick(long from, long millis, long lastKeyMillis) implements Operation {
    Tick(long from, long millis) {
      this(from, millis, Long.MAX_VALUE);
    }

    public Tick {
      if (millis < 1) {
        throw new IllegalArgumentException("a tick must be at least 1 ms, but is " + millis);
      }
    }
  }

  record Limits(SessionLimits limits) implements Operation {}

  /**
   * As {@link Limits}, but a lower time to live expires nothing early. The default {@code maxBytes}
   * stands for the group's own default, unless {@code isExact}, which needs feature level 9. An
   * exact bound of 4 GiB or more is one for keys in a database, and makes that the default.
   */
  record RestampingLimits(SessionLimits limits, boolean isExact) implements Operation {
    RestampingLimits(SessionLimits limits) {
      this(limits, false);
    }
  }

  /**
   * Advances the replicated time. If {@code isExact}, the deadline is then checked before each
   * following command.
   */
  record Time(long elapsedMillis, long floorMillis, boolean isExact) implements Operation {
    public Time(long elapsedMillis, long floorMillis) {
      this(elapsedMillis, floorMillis, false);
    }
  }

  /** Raises the application version. */
  record Version(int version) implements Operation {}

  /**
   * Runs migrations and raises the application version, unless the group has refused more than
   * {@code refusals} raises. {@code schema} is a hash of the steps.
   */
  record Migrate(int version, long refusals, long schema, List<Migration> migrations)
      implements Operation {
    static final int KIND = 20;
  }

  /** States that the group has had no command. */
  record NewGroup() implements Operation {}

  /**
   * Replaces the group's settings; null keeps the recorded shapes. {@code keepsSqlConversions}
   * needs feature level 9.
   */
  record Settings(
      boolean isStrict,
      boolean keepsSqlConversions,
      List<Long> schemaSteps,
      @Nullable Shapes shapes)
      implements Operation {
    private static final int KEEPS_CONVERSIONS = 2;

    Settings(boolean isStrict, List<Long> schemaSteps, @Nullable Shapes shapes) {
      this(isStrict, false, schemaSteps, shapes);
    }
  }

  /** States the group's feature level, and from 9 on whether it is new and on a database. */
  record Level(int level, boolean grantsLargeBound) implements Operation {
    Level(int level) {
      this(level, false);
    }
  }

  /** Replaces the group's facts, or adds to them. Needs feature level 9. */
  record Facts(boolean isAddition, FactSet values) implements Operation {
    static final int KIND = 22;
  }

  /** Has each replica hash its state, if it expects this check. */
  record Check(long id) implements Operation {}

  /** Stores what a state check has found. */
  record Found(Findings findings) implements Operation {
    static final int KIND = 13;
  }

  /**
   * The decision to skip an entry, or what the host applies in place of that {@code entry}. Only
   * the decision is written to the log.
   */
  record Skip(boolean isDecision, SkipId id, byte[] entry) implements Operation {
    static final int KIND = 14;
  }

  /**
   * Whether an entry may run a command of the user's, which a plain session's renewal cannot. It
   * reads only the header, because it is asked for every proposal.
   */
  static boolean mayRunCommand(byte[] entry) {
    int start = entry.length > 1 && entry[1] == OWNED_KIND ? OWNED_HEADER_BYTES : 0;
    if (entry.length < start + 2) {
      return true;
    }
    return switch (entry[start + 1]) {
      case 0, 1, 7, 9 -> true;
      case Sequenced.KIND ->
          entry.length < start + Sequenced.HEADER_BYTES
              || RowBytes.longAt(entry, start + 2 + Long.BYTES) != Long.MAX_VALUE;
      default -> false;
    };
  }

  static Operation owned(SessionOwner owner, Operation operation) {
    return operation instanceof Command command
        ? new OwnedCommand(owner, command)
        : new OwnedControl(owner, operation);
  }

  private static void writeOwned(SessionOwner owner, Operation inner, DataOutputStream out)
      throws IOException {
    out.writeByte(OWNED_KIND);
    out.writeLong(owner.id());
    out.writeByte(owner.sharePercent());
    out.writeBoolean(owner.isBound());
    write(inner, out);
  }

  private static Operation readOwned(DataInputStream in) throws IOException {
    SessionOwner owner = new SessionOwner(in.readLong(), in.readByte(), in.readBoolean());
    Operation inner = read(in);
    if (!(inner instanceof Command || inner instanceof Open || inner instanceof Close)) {
      throw new IOException("an entry of kind 16 cannot hold " + inner.getClass().getSimpleName());
    }
    return owned(owner, inner);
  }

  private static void write(Operation operation, DataOutputStream out) throws IOException {
    out.writeByte(VERSION);
    if (operation instanceof OwnedCommand owned) {
      writeOwned(owned.owner(), owned.command(), out);
      return;
    }
    switch (operation) {
      case Plain _ -> out.writeByte(0);
      case Keyed keyed -> {
        out.writeByte(1);
        Encoding.writeString(keyed.key(), out);
      }
      case Retry retry -> {
        out.writeByte(7);
        out.writeLong(retry.afterIndex());
        Encoding.writeString(retry.keyed().key(), out);
      }
      case Fenced fenced -> {
        out.writeByte(9);
        out.writeLong(fenced.afterIndex());
        Encoding.writeString(fenced.keyed().key(), out);
      }
      case Sequenced sequenced -> {
        out.writeByte(2);
        out.writeLong(sequenced.session());
        out.writeLong(sequenced.sequence());
        out.writeLong(sequenced.acknowledged());
      }
      case OwnedControl owned -> writeOwned(owned.owner(), owned.control(), out);
      case Open open -> out.writeByte(open.isOrdered() ? Open.ORDERED_KIND : 3);
      case Close close -> {
        out.writeByte(4);
        out.writeLong(close.session());
      }
      case Tick tick -> {
        out.writeByte(5);
        out.writeLong(tick.from());
        out.writeLong(tick.millis());
        if (tick.lastKeyMillis() != Long.MAX_VALUE) {
          out.writeLong(tick.lastKeyMillis());
        }
      }
      case RestampingLimits change -> {
        out.writeByte(8);
        change.limits().write(out);
        writeFlag(change.isExact(), out);
      }
      case Time time -> {
        out.writeByte(time.isExact() ? 15 : 10);
        out.writeLong(time.elapsedMillis());
        out.writeLong(time.floorMillis());
      }
      case Check check -> {
        out.writeByte(13);
        out.writeBoolean(false);
        out.writeLong(check.id());
      }
      case Found found -> {
        out.writeByte(Found.KIND);
        out.writeBoolean(true);
        out.writeLong(found.findings().index());
        out.writeLong(found.findings().epochMillis());
        for (List<Long> members : List.of(found.findings().odd(), found.findings().undecided())) {
          out.writeInt(members.size());
          for (long member : members) {
            out.writeLong(member);
          }
        }
      }
      case Skip skip -> {
        out.writeByte(Skip.KIND);
        out.writeBoolean(skip.isDecision());
        out.writeLong(skip.id().founding());
        out.writeLong(skip.id().term());
        out.writeLong(skip.id().index());
        out.write(skip.entry());
      }
      case Migrate raise -> writeMigrate(raise, out);
      case NewGroup _ -> out.writeByte(21);
      case Version raise -> {
        out.writeByte(11);
        out.writeInt(raise.version());
      }
      case Facts facts -> {
        out.writeByte(Facts.KIND);
        out.writeBoolean(facts.isAddition());
        out.write(facts.values().encode());
      }
      case Level level -> {
        out.writeByte(17);
        out.writeInt(level.level());
        writeFlag(level.grantsLargeBound(), out);
      }
      case Settings settings -> {
        out.writeByte(SETTINGS_KIND);
        out.writeByte(
            settings.keepsSqlConversions()
                ? Settings.KEEPS_CONVERSIONS
                : settings.isStrict() ? 1 : 0);
        out.writeInt(settings.schemaSteps().size());
        for (long step : settings.schemaSteps()) {
          out.writeLong(step);
        }
        if (settings.shapes() != null) {
          out.write(settings.shapes().bytes());
        }
      }
      default -> {
        out.writeByte(6);
        ((Limits) operation).limits().write(out);
      }
    }
    if (operation instanceof Command command) {
      Payload payload = command.payload();
      out.write(payload.array(), payload.offset(), payload.length());
    }
  }

  private static Operation read(DataInputStream in) throws IOException {
    Encoding.requireVersion("the entry", in.readUnsignedByte(), VERSION);
    int kind = in.readUnsignedByte();
    return switch (kind) {
      case 0 -> new Plain(Encoding.rest(in));
      case 1 -> new Keyed(Encoding.readString(in), Encoding.rest(in));
      case 2 -> new Sequenced(in.readLong(), in.readLong(), in.readLong(), Encoding.rest(in));
      case 3, Open.ORDERED_KIND -> new Open(kind == Open.ORDERED_KIND);
      case 4 -> new Close(in.readLong());
      case 5 ->
          new Tick(
              in.readLong(), in.readLong(), in.available() > 0 ? in.readLong() : Long.MAX_VALUE);
      case 6 -> new Limits(SessionLimits.read(in));
      case 7 -> new Retry(in.readLong(), new Keyed(Encoding.readString(in), Encoding.rest(in)));
      case 8 -> new RestampingLimits(SessionLimits.read(in), readFlag(in));
      case 9 -> new Fenced(in.readLong(), new Keyed(Encoding.readString(in), Encoding.rest(in)));
      case 10, 15 -> new Time(in.readLong(), in.readLong(), kind == 15);
      case 11 -> new Version(in.readInt());
      case Migrate.KIND ->
          new Migrate(in.readInt(), in.readLong(), in.readLong(), readMigrations(in));
      case 21 -> new NewGroup();
      case SETTINGS_KIND -> {
        int mode = in.readUnsignedByte();
        yield new Settings(
            mode != 0,
            mode == Settings.KEEPS_CONVERSIONS,
            readLongs(in),
            in.available() > 0 ? Shapes.read(in) : null);
      }
      case 13 ->
          in.readBoolean()
              ? new Found(new Findings(in.readLong(), in.readLong(), readLongs(in), readLongs(in)))
              : new Check(in.readLong());
      case Skip.KIND ->
          new Skip(
              in.readBoolean(),
              new SkipId(in.readLong(), in.readLong(), in.readLong()),
              Encoding.rest(in).copy());
      case OWNED_KIND -> readOwned(in);
      case Facts.KIND -> new Facts(in.readBoolean(), FactSet.decode(in.readAllBytes()));
      case 17 -> new Level(in.readInt(), readFlag(in));
      default -> throw new IOException("unknown entry kind " + kind);
    };
  }

  /** A last field that is left out if it is false, so that earlier releases can read the entry. */
  private static void writeFlag(boolean flag, DataOutputStream out) throws IOException {
    if (flag) {
      out.writeBoolean(true);
    }
  }

  private static boolean readFlag(DataInputStream in) throws IOException {
    return in.available() > 0 && in.readBoolean();
  }

  private static void writeMigrate(Migrate raise, DataOutputStream out) throws IOException {
    out.writeByte(Migrate.KIND);
    out.writeInt(raise.version());
    out.writeLong(raise.refusals());
    out.writeLong(raise.schema());
    for (Migration migration : raise.migrations()) {
      out.writeInt(migration.version());
      out.writeInt(migration.statements().size());
      for (String statement : migration.statements()) {
        Encoding.writeString(statement, out);
      }
    }
  }

  private static List<Migration> readMigrations(DataInputStream in) throws IOException {
    List<Migration> migrations = new ArrayList<>();
    while (in.available() > 0) {
      int version = in.readInt();
      List<String> statements = new ArrayList<>();
      for (int left = Encoding.readCount(in); left > 0; left--) {
        statements.add(Encoding.readString(in));
      }
      migrations.add(new Migration(version, statements, null));
    }
    return migrations;
  }

  private static List<Long> readLongs(DataInputStream in) throws IOException {
    List<Long> values = new ArrayList<>();
    for (int left = Encoding.readCount(in); left > 0; left--) {
      values.add(in.readLong());
    }
    return values;
  }
}
