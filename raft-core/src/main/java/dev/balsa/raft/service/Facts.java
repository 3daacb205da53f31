// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.FactSet.ENGINE;
import static dev.balsa.raft.service.FactSet.USES_ZONE;
import static dev.balsa.raft.service.FactSet.WEEK;
import static dev.balsa.raft.service.FactSet.ZONE;
import static java.util.stream.Collectors.joining;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.release.BuildMisfit;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.control.MachineFacts;
import java.io.IOException;
import java.time.ZoneId;
import java.time.temporal.WeekFields;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the group's facts in one session row, and stops this member where they are not its own.
 * Every member stores the same row, also one that checks nothing.
 *
 * <p><b>Threads.</b> The one that applies commands; the methods of {@link MachineFacts} are for
 * any.
 */
@NullMarked
final class Facts implements MachineFacts {
  private static final Logger LOG = LoggerFactory.getLogger(TypedMachine.class);
  private static final byte[] ROW = {SessionRows.FACTS};
  private static final String GROUP = "the group runs";

  /** The row. {@code index} is that of the entry which has last replaced it. */
  private record Recorded(long index, long changedAt, FactSet facts) {
    static final Recorded NONE = new Recorded(0, 0, FactSet.NONE);

    /** False after a restore, a recovery or an import, whose founders may have other facts. */
    boolean isOfLog(long lastIndex) {
      return index > 0
          && index <= lastIndex
          && Founding.generationOf(index) == Founding.generationOf(lastIndex);
    }
  }

  /** The last result of {@link #state}, which the host asks for often, and what it depends on. */
  private record Known(Recorded row, boolean isOfLog, int version, boolean usesZone, State state) {}

  volatile DatabaseNotes notes = new DatabaseNotes();

  private final TypedMachine<?, ?> machine;
  private volatile Recorded recorded = Recorded.NONE;
  private volatile @Nullable Known known;

  /** Null while nothing is checked, as in tests and offline tools. */
  private volatile @Nullable Consumer<String> onRefusal;

  private volatile String accepted = "";

  /** Whether the row was written in the log that this state is of. */
  private boolean isBinding;

  /** By name: the index of the last row in which the fact was this member's own. */
  private final Map<String, Long> ownAt = new HashMap<>();

  Facts(TypedMachine<?, ?> machine) {
    this.machine = machine;
  }

  @Override
  public void enforce(String accepted, Consumer<String> onRefusal) {
    this.accepted = accepted;
    this.onRefusal = onRefusal;
  }

  /** Null if the build has no code for this version. */
  private @Nullable ReleaseId releaseAt(int version) {
    return version > machine.control.supportedVersion()
        ? null
        : machine.control.releaseIdAt(version);
  }

  private FactSet own(int version) {
    ReleaseId release = releaseAt(version);
    boolean isHashed = release != null && !release.jarHash().isEmpty();
    DatabaseNotes database = notes;
    // Each SQL member states its zone, since another may already have handed out its connection.
    return FactSet.NONE
        .with(FactSet.release(version), isHashed ? String.valueOf(release) : "")
        .with(ENGINE, database.conversions)
        .with(ZONE, database.conversions.isEmpty() ? "" : zone())
        .with(USES_ZONE, database.usesTimeZone ? "yes" : "")
        .with(WEEK, database.usesWeek ? week() : "");
  }

  private static String zone() {
    String id = ZoneId.systemDefault().normalized().getId();
    return id.equals("Z") ? "UTC" : id;
  }

  private static String week() {
    WeekFields week = WeekFields.of(Locale.getDefault());
    return "from %s, with %s days in the first"
        .formatted(week.getFirstDayOfWeek(), week.getMinimalDaysInFirstWeek());
  }

  // ---------------------------------------------------------------- the row

  void load(SessionRows rows, long index) throws IOException {
    byte[] row = rows.get(ROW);
    recorded =
        row == null
            ? Recorded.NONE
            : new Recorded(
                RowBytes.longAt(row, 0),
                RowBytes.longAt(row, Long.BYTES),
                FactSet.decode(Arrays.copyOfRange(row, 2 * Long.BYTES, row.length)));
    isBinding = recorded.isOfLog(index);
    requireFit(Control.versionIn(rows));
  }

  void apply(Operation.Facts entry, long index) throws IOException {
    Recorded before = recorded;
    FactSet facts = entry.isAddition() ? before.facts : entry.values();
    boolean isChange = false;
    for (Map.Entry<String, String> fact : entry.values().values().entrySet()) {
      String earlier = before.facts.get(fact.getKey());
      isChange |= !entry.isAddition() && !earlier.isEmpty() && !earlier.equals(fact.getValue());
      facts = facts.with(fact.getKey(), fact.getValue());
    }
    Recorded next =
        new Recorded(
            entry.isAddition() ? before.index : index, isChange ? index : before.changedAt, facts);
    isBinding |= !entry.isAddition();
    requireFit(next, machine.control.appliedVersion);
    recorded = next;
    machine.table.rows.put(
        ROW,
        Encoding.bytes(
            out -> {
              out.writeLong(next.index);
              out.writeLong(next.changedAt);
              out.write(next.facts.encode());
            }));
  }

  // ---------------------------------------------------------------- the check

  void requireFit(int version) throws IOException {
    requireFit(recorded, version);
  }

  /** With other facts, this member would store other rows than its peers, and answer with them. */
  private void requireFit(Recorded row, int version) throws IOException {
    Consumer<String> report = onRefusal;
    if (report == null) {
      return;
    }
    FactSet own = own(version);
    List<String> misfits = new ArrayList<>();
    // A restore may use any build. Only another zone changes the meaning of its rows.
    for (String name :
        isBinding ? List.of(FactSet.release(version), ENGINE, ZONE, WEEK) : List.of(ZONE)) {
      String value = row.facts.get(name);
      boolean lacksCode = FactSet.isRelease(name) && releaseAt(version) == null;
      if (!value.isEmpty() && (lacksCode || !FactSet.fit(name, value, own.get(name)))) {
        misfits.add(name);
      } else if (!value.isEmpty()) {
        ownAt.put(name, row.index);
      }
    }
    if (misfits.isEmpty()) {
      return;
    }
    List<String> accepting = acceptingValues(row, version, misfits);
    BuildMisfit build =
        new BuildMisfit(
            version, ReleaseId.parse(row.facts.get(misfits.get(0))), releaseAt(version));
    boolean isBuild = FactSet.isRelease(misfits.get(0));
    String finding = isBuild ? build.finding(GROUP) : describe(misfits, row.facts, own);
    if (accepting.contains(accepted)) {
      LOG.warn("{}; node.accept-release lets it go on", finding);
      return;
    }
    report.accept(finding);
    machine.skips.failedIndex = 0; // the entry is valid, so the member stops and offers no skip
    String setting = accepting.isEmpty() ? "" : accepting.get(0);
    throw new WrongBuildException(
        isBuild
            ? build.refusal(GROUP, setting)
            : "%s. Start it with the same SQL driver, -Duser.timezone, -Duser.language and -Duser.country as the other members. To change that on purpose, restart each member once with --node.accept-release=%s. This member's data is kept (see docs/4-operate/runbook.md#other-facts)"
                .formatted(finding, setting));
  }

  private static String describe(List<String> names, FactSet recorded, FactSet own) {
    return "the group computes with %s, but this member has %s"
        .formatted(
            names.stream().map(recorded::describe).collect(joining(" and ")),
            names.stream().map(own::describe).collect(joining(" and ")));
  }

  /** The values of node.accept-release that let this member go on; the one to print is first. */
  private List<String> acceptingValues(Recorded row, int version, List<String> misfits) {
    int supported = machine.control.supportedVersion();
    if (version > supported) {
      return List.of();
    }
    String ofAll = ReleaseId.hashOf(own(supported).with(USES_ZONE, "").toString());
    // A setting that is left over from an earlier change must not hide the next one.
    if (misfits.stream().anyMatch(name -> ownAt.getOrDefault(name, Long.MAX_VALUE) < row.index)) {
      return List.of(ReleaseId.hashOf(ofAll + row.facts));
    }
    // Without code for the version, the setting names the build's own release.
    ReleaseId release = releaseAt(releaseAt(version) == null ? supported : version);
    String ofChange = ReleaseId.hashOf(ofAll + row.facts);
    return misfits.equals(List.of(FactSet.release(version)))
            && release != null
            && !release.hash().isEmpty()
        ? List.of(release.hash(), ofAll, ofChange)
        : List.of(ofAll, ofChange);
  }

  // ---------------------------------------------------------------- for the host

  @Override
  @SuppressWarnings("ReferenceEquality") // each row is a new object, and its text can be long
  public State state(long lastIndex) {
    Recorded row = recorded;
    boolean isOfLog = row.isOfLog(lastIndex);
    int version = machine.control.version();
    boolean usesZone = notes.usesTimeZone;
    Known last = known;
    if (last == null
        || last.row != row
        || last.isOfLog != isOfLog
        || last.version != version
        || last.usesZone != usesZone) {
      last = new Known(row, isOfLog, version, usesZone, compare(row.facts, isOfLog, version));
      known = last;
    }
    return last.state;
  }

  private State compare(FactSet row, boolean isOfLog, int version) {
    FactSet own = own(version);
    if (own.get(USES_ZONE).isEmpty() && row.get(ZONE).isEmpty()) {
      own = own.with(ZONE, "");
    }
    State state = State.RECORDED;
    for (String name : List.of(FactSet.release(version), ENGINE, WEEK, ZONE)) {
      String value = isOfLog ? row.get(name) : "";
      if (value.isEmpty() && !own.get(name).isEmpty() && !(isOfLog && name.equals(ZONE))) {
        return State.MISSING;
      } else if (!value.equals(own.get(name))) {
        state = State.CHANGED;
      }
    }
    return state;
  }

  @Override
  public long changedAt() {
    return recorded.changedAt;
  }

  @Override
  public byte[] statement(int version) {
    return (onRefusal == null ? FactSet.NONE : own(version)).encode();
  }

  @Override
  public Agreement agree(Map<Long, byte[]> statements, Membership members, long lastIndex) {
    Recorded row = recorded;
    boolean isOfLog = row.isOfLog(lastIndex);
    FactStatements stated = new FactStatements(statements, row.facts);
    String release = FactSet.release(machine.control.version());
    FactSet agreed = FactSet.NONE;
    List<String> conflicts = new ArrayList<>();
    for (String name : stated.names) {
      if (FactSet.isRelease(name) && !name.equals(release)) {
        continue;
      }
      Optional<String> value = stated.choose(name, isOfLog ? row.facts.get(name) : "", members);
      agreed = agreed.with(name, value.orElse(""));
      // A group that already runs must not stop because a library has first used its connection.
      if (value.isEmpty() && stated.differIn(name) && !(isOfLog && name.equals(ZONE))) {
        conflicts.add(stated.describe(name));
      }
    }
    FactSet result = agreed;
    boolean isNew =
        stated.names.stream()
            .filter(name -> !FactSet.isRelease(name) || name.equals(release))
            .anyMatch(name -> !result.get(name).equals(isOfLog ? row.facts.get(name) : ""));
    if (!stated.isFromMajority(members)) {
      return new Agreement(null, "");
    }
    return new Agreement(
        isNew && conflicts.isEmpty()
            ? Operation.CODEC.encode(new Operation.Facts(false, result))
            : null,
        String.join("; ", conflicts));
  }

  @Override
  public String differences(Map<Long, byte[]> statements) {
    FactStatements stated = new FactStatements(statements, FactSet.NONE);
    return stated.names.stream()
        .filter(stated::differIn)
        .map(stated::describe)
        .collect(joining("; "));
  }

  @Override
  public byte @Nullable [] entryBeforeRaise(int version) {
    String name = FactSet.release(version);
    FactSet release = FactSet.NONE.with(name, own(version).get(name));
    return onRefusal == null || release.equals(FactSet.NONE)
        ? null
        : Operation.CODEC.encode(new Operation.Facts(true, release));
  }
}
