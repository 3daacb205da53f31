// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Deploys releases host by host, rolls hosts back, and raises the application version. */
@NullMarked
final class VersionWorkload<R> {
  private static final String REFUSAL = "the refusal of the old binary";

  private final Deployment<R> world;
  private final AdminClient admin;

  /** The latest release that is being deployed, or has been. */
  private Release<?, R, ?> newest;

  /** The release before that; null while hosts are not to be rolled back to it at random. */
  private @Nullable Release<?, R, ?> previous;

  /** The latest release to whose version the service may have been raised. */
  private Release<?, R, ?> raised;

  private boolean isUpgrading;
  private boolean awaitsRefusal;

  VersionWorkload(Deployment<R> world, Release<?, R, ?> first) {
    this.world = world;
    this.admin = world.admin;
    this.newest = first;
    this.raised = first;
  }

  /** The checkers do not know the schema of an older copy of a user's upgraded database. */
  boolean tracksSchemas() {
    return world.isBuiltIn || world.firstVersion == world.lastVersion;
  }

  /** A host that is never removed. */
  private Server<R> staying() {
    return world.member(world.operator.leaving % Deployment.REPLICAS + 1);
  }

  /**
   * Upgrades all hosts, rolls them back, upgrades them again, raises the version and starts an old
   * binary. The three rounds take half of the run.
   */
  void upgrade(Release<?, R, ?> newer, long runMillis) {
    Release<?, R, ?> older = newest;
    newest = newer;
    isUpgrading = true;
    long gap = runMillis / (6L * Deployment.HOSTS);
    Runnable again =
        () -> roll(ShardEvent.UPGRADE, newer, gap, 1, () -> raise(() -> startOldBinary(older)));
    roll(
        ShardEvent.UPGRADE,
        newer,
        gap,
        1,
        () -> {
          staying().deploy(older);
          raiseTooEarly(() -> roll(ShardEvent.ROLLBACK, older, gap, 1, again));
        });
  }

  private void roll(
      ShardEvent kind, Release<?, R, ?> release, long gapMillis, long host, Runnable next) {
    admin.after(
        gapMillis,
        kind.toString(),
        () -> {
          world.member(host).deploy(release);
          if (host < Deployment.HOSTS) {
            roll(kind, release, gapMillis, host + 1, next);
          } else {
            world.count(kind, 0);
            next.run();
          }
        });
  }

  private void startOldBinary(Release<?, R, ?> older) {
    previous = older;
    awaitsRefusal = true;
    admin.unfinished.add(REFUSAL);
    staying().deploy(older);
  }

  /** Deploys a release with one more migration, in random order and pace, and raises to it. */
  boolean maybeMigrate(SeededRandom random) {
    if (isUpgrading || !world.isBuiltIn) {
      return false;
    }
    isUpgrading = true;
    previous = newest;
    newest = newest.withMigration(++world.lastVersion, false);
    deploy(new ArrayList<>(world.allMachines()), random);
    return true;
  }

  private void deploy(List<Server<R>> left, SeededRandom random) {
    left.remove(random.below(left.size())).deploy(newest);
    Runnable next =
        () ->
            admin.after(
                random.logUniform(1, 1_500),
                "the migration",
                left.isEmpty() ? () -> raise(this::onMigrated) : () -> deploy(left, random));
    if (left.contains(staying()) && random.oneIn(2)) {
      raiseTooEarly(next);
    } else {
      // A raise may succeed without a host that has yet to be added, or has been removed.
      next.run();
    }
  }

  private void onMigrated() {
    isUpgrading = false;
    world.count(ShardEvent.MIGRATE, 0);
  }

  /** Runs a host on the previous release. Returns what ends that; null if there is none. */
  @Nullable Runnable maybeRollBack(SeededRandom random) {
    Server<R> host = world.anyMember(random);
    Release<?, R, ?> own = host.release;
    Release<?, R, ?> older = previous;
    if (older == null || own.version() <= older.version()) {
      return null;
    }
    host.deploy(older);
    return () -> {
      if (host.release.version() < own.version()) {
        host.deploy(own);
      }
    };
  }

  private void raise(Runnable next) {
    int version = newest.version();
    raised = newest;
    admin.insist(ShardEvent.RAISE, version, shards -> shards.raiseVersion(version), next);
  }

  private void raiseTooEarly(Runnable next) {
    int version = newest.version();
    admin.once(
        "raise too early",
        shards -> shards.raiseVersion(version),
        failure -> {
          if (failure.isEmpty()) {
            world.violated(
                Property.OUTCOMES, "the version was raised while a host runs the older one");
          } else if (RaftException.from(failure.get())
              .code()
              .equals(RefusedException.UNSUPPORTED_VERSION)) {
            world.count(ShardEvent.EARLY_RAISE, 0);
          }
          next.run();
        });
  }

  /** The host has stopped because its release is too old. If that can be true, it is upgraded. */
  boolean maybeUpgradeRefused(Server<R> host) {
    if (host.release.version() >= raised.version()) {
      return false;
    }
    host.release = raised;
    world.count(ShardEvent.OLD_BINARY, host.id());
    if (awaitsRefusal && host.equals(staying())) {
      awaitsRefusal = false;
      isUpgrading = false;
      admin.unfinished.remove(REFUSAL);
    }
    return true;
  }
}
