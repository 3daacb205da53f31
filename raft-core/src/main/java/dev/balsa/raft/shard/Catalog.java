// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.NullMarked;

/**
 * The state machine that holds the wanted placement. The hosts and their addresses are its group's
 * members. Its application version is the one that all shards are raised to.
 *
 * <p><b>Threads.</b> The apply worker, which also runs the {@link Dispatcher}.
 */
@NullMarked
final class Catalog extends TypedStateMachine<Change, Change.Outcome, Catalog.Image>
    implements Versioned {
  record State(Map<Long, Placement> shards, Set<Long> draining, Set<Long> removed) {}

  /** The state that feature level 3 adds. */
  record Extension(Map<Long, Inventory> inventories, boolean hasPinnedVoters) {
    static final Extension NONE = new Extension(Map.of(), false);
  }

  /** A snapshot. An unused extension is left out, so that earlier releases can read the rest. */
  record Image(State state, Extension extension, RaiseRefusals refusals, ChosenSizes sizes) {
    private static final int INVENTORIES = 3;
    private static final int REFUSALS = 4;
    private static final int SIZES = 5;
    private static final Codec<State> STATE = Codec.of(State.class);
    private static final Codec<Extension> EXTENSION = Codec.of(Extension.class);
    static final Codec<Image> CODEC =
        Codec.of(
            (image, out) -> {
              STATE.write(image.state, out);
              if (!image.extension.equals(Extension.NONE)) {
                out.writeByte(INVENTORIES);
                EXTENSION.write(image.extension, out);
              }
              if (!image.refusals.equals(RaiseRefusals.NONE)) {
                out.writeByte(REFUSALS);
                RaiseRefusals.CODEC.write(image.refusals, out);
              }
              if (!image.sizes.equals(ChosenSizes.NONE)) {
                out.writeByte(SIZES);
                ChosenSizes.CODEC.write(image.sizes, out);
              }
            },
            Image::read);

    private static Image read(DataInputStream in) throws IOException {
      State state = STATE.read(in);
      Extension extension = Extension.NONE;
      RaiseRefusals refusals = RaiseRefusals.NONE;
      ChosenSizes sizes = ChosenSizes.NONE;
      for (int part = in.read(); part >= 0; part = in.read()) {
        switch (part) {
          case INVENTORIES -> extension = EXTENSION.read(in);
          case REFUSALS -> refusals = RaiseRefusals.CODEC.read(in);
          case SIZES -> sizes = ChosenSizes.CODEC.read(in);
          default -> throw new IOException("the catalog has an unknown part " + part);
        }
      }
      return new Image(state, extension, refusals, sizes);
    }
  }

  // Concurrent, so that any thread can read them for Shards.localView.
  final NavigableMap<Long, Placement> shards = new ConcurrentSkipListMap<>();
  final Set<Long> draining = new ConcurrentSkipListSet<>();
  final Set<Long> removed = new ConcurrentSkipListSet<>();
  final Map<Long, Inventory> inventories = new ConcurrentSkipListMap<>();
  boolean hasPinnedVoters;
  volatile RaiseRefusals refusals = RaiseRefusals.NONE;
  volatile ChosenSizes sizes = ChosenSizes.NONE;

  /** Derived from {@link #shards}, so that no operation on one shard has to scan them. */
  final Set<Long> moving = new TreeSet<>();

  private final Map<Long, Set<Long>> byHost = new TreeMap<>();

  /** The shards whose rows have changed; the reader clears it. */
  final Set<Long> changed = new TreeSet<>();

  /** The shards whose target has reported progress. It is not stored; the reader clears it. */
  final Set<Long> advanced = new TreeSet<>();

  volatile Runnable onChange = () -> {};
  private final int supportedVersion;

  Catalog(int supportedVersion) {
    super(opaque(Change.CODEC), opaque(Codec.of(Change.Outcome.class)), Image.CODEC);
    this.supportedVersion = supportedVersion;
  }

  /** Records no shapes: these records follow the feature level, not the application version. */
  private static <T> Codec<T> opaque(Codec<T> codec) {
    return Codec.of(codec::write, codec::read);
  }

  @Override
  public int supportedVersion() {
    return supportedVersion;
  }

  /** The shards that are on this host or moving to it. */
  Set<Long> shardsOf(long host) {
    return byHost.getOrDefault(host, Set.of());
  }

  Inventory inventory(long id) {
    return inventories.getOrDefault(id, Inventory.NONE);
  }

  /**
   * The host that is restoring this shard after a {@link Change.Replace}, or 0. It is stored as a
   * move from that host to itself. Meanwhile the inventory's empty hosts are those that have
   * stopped.
   */
  long restorerOf(long id) {
    Placement shard = shards.get(id);
    return shard != null
            && shard.phase() == Phase.READY
            && shard.move().from() == shard.move().to()
            && inventory(id).configuration().isAnnounced()
        ? shard.move().to()
        : 0;
  }

  /** Where the shard will be when its move or resize has ended. */
  List<Long> destination(long id) {
    Placement shard = live(id);
    List<Long> hosts = shard.isMoving() ? shard.afterMove() : shard.replicas();
    for (Placement.Move step : inventory(id).steps()) {
      hosts = step.applyTo(hosts);
    }
    return hosts;
  }

  Placement known(long id) {
    Placement shard = shards.get(id);
    if (shard == null) {
      throw new ShardException(
          Reason.UNKNOWN_SHARD, "there is no shard " + id + "; create it first");
    }
    return shard;
  }

  Placement live(long id) {
    Placement shard = known(id);
    if (shard.phase() == Phase.DELETED) {
      throw new ShardException(
          Reason.DELETED, "shard " + id + " was deleted, and its id cannot be used again");
    }
    return shard;
  }

  @Override
  protected Change.Outcome apply(Change change, long index) {
    try {
      long operation = execute(change, index);
      onChange.run();
      return new Change.Outcome(Optional.empty(), "", operation);
    } catch (ShardException e) {
      return new Change.Outcome(Optional.of(e.reason()), String.valueOf(e.getMessage()), 0);
    }
  }

  private long execute(Change change, long index) {
    if (change instanceof Change.Create create) {
      create(create.shard(), create.hosts(), create.adopts(), index);
    } else if (change instanceof Change.Move move) {
      return move(move, index);
    } else if (change instanceof Change.DrainMove drain && draining.contains(drain.move().from())) {
      return move(drain.move(), index);
    } else if (change instanceof Change.CancelMove cancel) {
      return cancel(cancel.shard());
    } else if (change instanceof Change.Delete delete) {
      Placement shard = known(delete.shard());
      put(
          delete.shard(),
          shard.with(index, shard.phase(), shard.move()).ended(Phase.DELETED, List.of()));
    } else if (change instanceof Change.SetDraining set) {
      requireNotRemoved(set.host());
      if (set.isDraining()) {
        draining.add(set.host());
      } else {
        draining.remove(set.host());
      }
    } else if (change instanceof Change.RemoveHost remove) {
      removeHost(remove.host());
    } else if (change instanceof Change.Cleaned cleaned) {
      Placement shard = known(cleaned.shard());
      if (shard.obsolete().getOrDefault(cleaned.host(), 0L) == cleaned.operation()) {
        put(cleaned.shard(), shard.withoutObsolete(cleaned.host()));
      }
    } else if (change instanceof Change.Report report) {
      Placement shard = live(report.shard());
      // A late report of an earlier move would end this one, and a voter would be deleted.
      if (shard.operation() == report.operation()) {
        put(report.shard(), advanced(shard, report));
        maybeContinueResize(report.shard(), index);
        if (report instanceof Change.Joined) {
          advanced.add(report.shard());
        }
      }
    } else if (change instanceof Change.OfInventory command) {
      new InventoryCommands(this).apply(command, index);
    } else if (change instanceof Change.PinVoters) {
      hasPinnedVoters = true;
    } else if (change instanceof Change.ChooseSize choice) {
      sizes = sizes.with(choice.group(), choice.voters());
    } else if (change instanceof Change.RaiseRefused refused
        && live(refused.shard()).version() < refused.refusal().version()) {
      refusals = refusals.with(refused.shard(), refused.refusal());
      changed.add(refused.shard());
    } else if (change instanceof Change.RepeatRaise) {
      refusals = refusals.nextRound();
      changed.addAll(refusals.byShard().keySet());
    }
    return 0;
  }

  private void create(long id, List<Long> hosts, boolean adopts, long index) {
    Placement old = shards.get(id);
    // An adoption that named too few hosts is blocked, and can be corrected.
    if (old == null
        || (old.phase() == Phase.CREATING
            && old.isAdopted()
            && adopts
            && hosts.size() > old.replicas().size()
            && hosts.containsAll(old.replicas()))) {
      hosts.forEach(this::requireTakesReplicas);
      put(
          id,
          new Placement(
              index,
              Phase.CREATING,
              hosts,
              Placement.Move.NONE,
              Map.of(),
              adopts,
              Set.of(),
              1,
              ""));
    } else if (!live(id).replicas().equals(hosts)) {
      throw invalid(
          "shard "
              + id
              + " exists on hosts "
              + live(id).replicas()
              + "; move it, or choose another id");
    }
  }

  private long move(Change.Move move, long index) {
    if (isNew(move)) {
      put(
          move.shard(),
          live(move.shard())
              .with(index, Phase.JOINING, new Placement.Move(move.from(), move.to(), 0)));
    }
    return live(move.shard()).operation();
  }

  /**
   * Throws if the move is impossible. Returns false if it repeats one that is in progress or was
   * the last to finish.
   */
  boolean isNew(Change.Move move) {
    Placement shard = live(move.shard());
    Placement.Move last = shard.move();
    if (last.from() == move.from()
        && last.to() == move.to()
        && shard.phase() != Phase.CANCELLING
        && (shard.isMoving() || shard.hasMoved(move.from(), move.to()))) {
      return false;
    }
    requireIdle(move.shard());
    if (!shard.replicas().contains(move.from()) || shard.replicas().contains(move.to())) {
      throw invalid(
          "cannot move shard %s from host %s to host %s: it is on hosts %s; move it from one of these to another host"
              .formatted(move.shard(), move.from(), move.to(), shard.replicas()));
    }
    requireTarget(move.shard(), move.to());
    return true;
  }

  void requireIdle(long id) {
    Placement shard = live(id);
    if (restorerOf(id) != 0) {
      throw new ShardException(
          Reason.BUSY, "shard " + id + " is being restored; wait for that, or repeat it");
    }
    if (shard.phase() != Phase.READY) {
      String state =
          shard.isMoving()
              ? shard.move().describe() + "; wait for that move, or cancel it"
              : "being created; wait for that";
      throw new ShardException(Reason.BUSY, "shard " + id + " is " + state);
    }
  }

  void requireTarget(long id, long host) {
    requireTakesReplicas(host);
    if (inventory(id).isKeptOn(host)) {
      throw invalid(
          "host %s stores an unexpected replica of shard %s; choose another host, or call discardReplica"
              .formatted(host, id));
    }
  }

  /**
   * Begins the next step of a resize. It ends early if that step's target cannot be used any more.
   */
  void maybeContinueResize(long id, long index) {
    Inventory inventory = inventory(id);
    List<Placement.Move> steps = inventory.steps();
    if (steps.isEmpty() || known(id).phase() != Phase.READY) {
      return;
    }
    long to = steps.get(0).to();
    if (draining.contains(to) || removed.contains(to) || inventory.isKeptOn(to)) {
      put(id, inventory.withSteps(List.of()));
    } else {
      put(id, inventory.withSteps(steps.subList(1, steps.size())));
      put(id, known(id).with(index, to == 0 ? Phase.REMOVING : Phase.JOINING, steps.get(0)));
    }
  }

  long cancel(long id) {
    Placement shard = live(id);
    put(id, inventory(id).withSteps(List.of()));
    if (shard.phase() == Phase.JOINING) {
      put(id, shard.ended(Phase.READY, shard.replicas()));
    } else if (shard.isMoving()) {
      // The target may vote by now. Only the shard's leader can say which replica is obsolete.
      put(id, shard.in(Phase.CANCELLING));
    }
    return shard.operation();
  }

  private static Placement advanced(Placement shard, Change.Report report) {
    Phase phase = shard.phase();
    return switch (report) {
      case Change.Serving serving ->
          (phase == Phase.CREATING ? shard.confirmedOn(serving.confirmed()).in(Phase.READY) : shard)
              .withStatus(Math.max(shard.version(), serving.version()), "");
      case Change.Joined joined when phase == Phase.JOINING -> {
        Placement.Move move =
            new Placement.Move(shard.move().from(), shard.move().to(), joined.incarnation());
        yield shard
            .with(shard.operation(), Phase.CATCHING_UP, move)
            .confirmedOn(List.of(move.to()));
      }
      case Change.Promoted _ when phase == Phase.CATCHING_UP -> shard.in(Phase.REMOVING);
      case Change.MoveEnded end when shard.isMoving() ->
          shard.ended(Phase.READY, end.hasMoved() ? shard.afterMove() : shard.replicas());
      case Change.Blocked blocked when blocked.phase() == phase ->
          shard.withStatus(shard.version(), blocked.problem());
      default -> shard;
    };
  }

  private void removeHost(long host) {
    if (!shardsOf(host).isEmpty()) {
      throw invalid(
          "host " + host + " still has " + shardsOf(host).size() + " replicas; drain it first");
    }
    draining.remove(host);
    removed.add(host);
    for (long id : List.copyOf(inventories.keySet())) {
      put(id, inventory(id).withLeftover(host, null));
    }
    for (long id : List.copyOf(shards.keySet())) {
      if (known(id).obsolete().containsKey(host)) {
        put(id, known(id).withoutObsolete(host));
      }
    }
  }

  private void requireTakesReplicas(long host) {
    requireNotRemoved(host);
    if (draining.contains(host)) {
      throw invalid(
          "host "
              + host
              + " is drained and takes no replicas; choose another, or call cancelDrain");
    }
  }

  void requireNotRemoved(long host) {
    if (removed.contains(host)) {
      throw new ShardException(
          Reason.UNKNOWN_HOST, "host " + host + " was removed, and its id cannot be used again");
    }
  }

  static ShardException invalid(String detail) {
    return new ShardException(Reason.INVALID, detail);
  }

  void put(long id, Inventory inventory) {
    if (!inventory.equals(inventory(id))) {
      inventories.compute(id, (key, old) -> inventory.equals(Inventory.NONE) ? null : inventory);
      changed.add(id);
    }
  }

  void put(long id, Placement shard) {
    for (long host : inventory(id).empty()) {
      put(id, inventory(id).withEmpty(host, shard.hosts().contains(host)));
    }
    refusals =
        refusals.without(id, shard.phase() == Phase.DELETED ? Integer.MAX_VALUE : shard.version());
    Placement old = shards.put(id, shard);
    if (old != null) {
      old.hosts().forEach(host -> shardsOf(host).remove(id));
    }
    shard.hosts().forEach(host -> byHost.computeIfAbsent(host, any -> new TreeSet<>()).add(id));
    if (shard.isMoving()) {
      moving.add(id);
    } else {
      moving.remove(id);
    }
    changed.add(id);
  }

  @Override
  protected Image state() {
    return new Image(
        new State(new TreeMap<>(shards), new TreeSet<>(draining), new TreeSet<>(removed)),
        new Extension(new TreeMap<>(inventories), hasPinnedVoters),
        refusals,
        sizes);
  }

  @Override
  protected void restoreState(Image image) {
    State state = image.state();
    // A recovered catalog may lack rows that this one had.
    changed.addAll(shards.keySet());
    changed.addAll(inventories.keySet());
    inventories.clear();
    shards.clear();
    byHost.clear();
    moving.clear();
    draining.clear();
    removed.clear();
    state.shards().forEach(this::put);
    draining.addAll(state.draining());
    removed.addAll(state.removed());
    image.extension().inventories().forEach(this::put);
    hasPinnedVoters = image.extension().hasPinnedVoters();
    refusals = image.refusals();
    sizes = image.sizes();
    onChange.run();
  }
}
