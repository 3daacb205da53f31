// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import org.jspecify.annotations.NullMarked;

/**
 * Upgrades all hosts, rolls them back, upgrades them again, raises the version and starts an old
 * binary.
 */
@NullMarked
record RollingUpgrade<R>(
    Deployment<R> world,
    AdminClient admin,
    Release<?, R, ?> older,
    Release<?, R, ?> newer,
    long runMillis) {
  private static final String REFUSAL = "the refusal of the old binary";

  /** {@code staying} is a host that is never removed. */
  void start(Server<R> staying) {
    Runnable raise =
        () ->
            admin.insist(
                ShardEvent.RAISE,
                newer.version(),
                shards -> shards.raiseVersion(newer.version()),
                () -> startOldBinary(staying));
    Runnable again = () -> roll(ShardEvent.UPGRADE, 1, raise);
    roll(
        ShardEvent.UPGRADE,
        1,
        () -> {
          staying.deploy(older);
          raiseTooEarly(() -> roll(ShardEvent.ROLLBACK, 1, again));
        });
  }

  private void roll(ShardEvent kind, long host, Runnable next) {
    // The three rounds take half of the run.
    admin.after(
        runMillis / (6L * Deployment.HOSTS),
        kind.toString(),
        () -> {
          world.member(host).deploy(kind == ShardEvent.UPGRADE ? newer : older);
          if (host < Deployment.HOSTS) {
            roll(kind, host + 1, next);
          } else {
            world.count(kind, 0);
            next.run();
          }
        });
  }

  private void raiseTooEarly(Runnable next) {
    admin.once(
        "raise too early",
        shards -> shards.raiseVersion(newer.version()),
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

  private void startOldBinary(Server<R> server) {
    server.deploy(older);
    admin.unfinished.add(REFUSAL);
    server.onTooOld =
        () -> {
          server.onTooOld = null;
          server.release = newer;
          admin.unfinished.remove(REFUSAL);
          world.count(ShardEvent.OLD_BINARY, server.id());
        };
  }
}
