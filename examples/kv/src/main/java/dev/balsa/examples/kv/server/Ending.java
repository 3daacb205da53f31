// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.corruption.DivergedException;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.Diagnosis;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.WalException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;

/**
 * How a member's process ends that was not told to: what it says last, and its exit status, which
 * is another one for each thing that an operator has to do.
 *
 * @param status the exit status
 * @param lines what it says last
 */
public record Ending(int status, List<String> lines) {
  /** It was started with flags that make no sense. */
  public static final int MISUSED = 2;

  /** Something went wrong; starting it again may help. */
  public static final int FAILED = 1;

  /**
   * Its data is corrupt or lost, and it cannot or may not repair that. Not 3, with which a JVM ends
   * that is out of memory.
   */
  public static final int DIRECTORY_LOST = 5;

  /** It was removed from the cluster. */
  public static final int REMOVED = 4;

  /** That of a member that has stopped, or could not start, for this reason. */
  public static Ending of(MemberConfig config, Throwable reason) {
    Throwable cause = reason instanceof CompletionException ? reason.getCause() : reason;
    String what = cause instanceof StartException ? "" : "stopped: ";
    if (cause instanceof RemovedException) {
      return new Ending(REMOVED, List.of(what + cause.getMessage()));
    }
    // The library's own advice fits neither a sole voter nor a member that can be repaired.
    String message = what + Diagnosis.findingOf(cause);
    if (isDataLost(cause)) {
      List<String> lines = new ArrayList<>(List.of(message));
      lines.addAll(Remedies.of(config, cause));
      return new Ending(DIRECTORY_LOST, lines);
    }
    if (find(cause, each -> isRefusal(each, HandshakeRefusal.WRONG_CLUSTER)) != null) {
      return new Ending(
          FAILED,
          List.of(
              message,
              "to join the cluster that runs at those addresses, move "
                  + config.dataDirectory()
                  + " away, run 'etcdctl member add' unless it has this member already, and start"
                  + " with --initial-cluster-state=existing"));
    }
    return new Ending(FAILED, List.of(message));
  }

  /** The first of this failure and its causes that is of this kind; null if none is. */
  static Throwable find(Throwable failure, Predicate<Throwable> kind) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (kind.test(cause)) {
        return cause;
      }
    }
    return null;
  }

  /** Whether the data is corrupt, or is not what the cluster counts on. */
  static boolean isDataLost(Throwable failure) {
    Predicate<Throwable> isLoss =
        cause ->
            cause instanceof ForgottenException
                || cause instanceof DivergedException
                || cause instanceof CorruptDataException
                || (cause instanceof WalException log && log.isDamage())
                || isRefusal(cause, HandshakeRefusal.WRONG_INCARNATION)
                || isRefusal(cause, HandshakeRefusal.OLDER_COPY);
    return find(failure, isLoss) != null;
  }

  private static boolean isRefusal(Throwable cause, HandshakeRefusal reason) {
    return cause instanceof PeerRefusalException refused && refused.reason() == reason;
  }
}
