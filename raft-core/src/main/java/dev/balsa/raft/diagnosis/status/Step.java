// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.shard.Shards;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * One thing for the operator to do. Immutable.
 *
 * @param action what to do
 * @param groups the groups to do it for, the catalog first; may be empty if the service has one
 * @param hosts the hosts that the action names
 * @param number the index to skip, or the version or limit to raise to; otherwise 0
 * @param loss what the step destroys; empty if it loses nothing
 */
@NullMarked
public record Step(Action action, List<Long> groups, List<Long> hosts, long number, String loss) {
  /** The instructions, and from {@link #STATUS} on the commands. Later releases may add some. */
  public enum Action {
    WAIT("wait, and look again"),
    START_HOSTS("start %s"),
    STOP_HOSTS("stop %s, and keep the files"),
    FIND_OTHER_SIDE("find the other side in the log of %s, and stop it or add it to --endpoints"),
    STOP_COPY("find out which process of %s runs on a copied directory, and stop that one"),
    FIND_WRONG_DATA("find out which of %s run on the wrong data directories, and mount their own"),
    ASK_HOSTS(
        "get a report from %s, which may have the latest writes: wait, or add to --endpoints"),
    /** The alternatives of its problem are the choices. */
    CHOOSE_HISTORY("copy the data directories of %s, and decide whose writes to keep"),
    RESTART_HOSTS("correct the cause in the log of %s, and restart one host at a time"),
    CONNECT_HOSTS("check the network, addresses and certificates of %s"),
    CHECK_PATH(
        "check that large packets reach %s from the other hosts (MTU, tunnels, firewalls), and then the disk there"),
    UNBLOCK_LOOP(
        "take a thread dump of %s, and restart it if an event loop is blocked outside the state machine and the storage"),
    FIND_CLUSTER(
        "if this cluster has run before, check that the data volumes of %s are mounted, and start its other members"),
    MOUNT_DATA("restart %s on the latest data directories; check that the volumes are mounted"),
    EMPTY_HOSTS("stop %s, move the data directories away, and start empty"),
    START_EMPTY("if only the disks are lost, start %s empty, and skip the rest"),
    ADD_NEW_HOSTS(
        "unless you have replaced %s, first start new hosts, in the same zones if any, and run 'balsa-admin add ID PEER_ADDRESS --client-address REMOTE_ADDRESS --promote' for each"),
    ADD_SHARD_HOSTS(
        "unless you have replaced %s, first start new hosts, in the same zones if any, run 'balsa-admin add ID PEER_ADDRESS' for each, and look again; without them, the next steps leave fewer replicas or give up zone safety"),
    REINSTATE_LOGS(
        "stop all hosts, run 'wal reinstate DIR' on %s, start the others only empty, and restart the clients"),
    SEND_LESS("send less, or make the commands and queries cheaper; a restart does not help"),
    FREE_SPACE("free disk space on %s"),
    CHECK_DISK("check the disk of %s; the log there names the fault"),
    DEPLOY_FIX("restart %s with corrected code; 'balsa-admin halted' shows the exception"),
    CORRECT_STATE(
        "replace that value with a command, or restart %s with a state() or codec that restores it exactly; the log there shows the exception"),
    FORCE(
        "stop all hosts, run 'wal force-membership DIR' on %s, start it, and start the others empty with join in place of members; running clients are locked out, and indexes can be reused"),
    RECOVER_ALONE(
        "stop the other hosts, restart %s, run 'balsa-admin recover' there, and start the others"),
    CONVERT_HOSTS(
        "convert %s too: restart all hosts with the sharded program and balsa.convert-to-shards=true, or Shards.Builder.convert"),
    RECOVER_OWN_GROUP("call RaftHost.planRecovery and recover for group %2$s"),
    RESTORE_CLUSTER("restore a backup into a new cluster; see 'balsa-admin help restore'"),
    REPEAT_COPY("if no tool is running, repeat 'balsa-admin create %2$s --from SOURCE' for %1$s"),
    DEPLOY_BUILD(
        "restart %s with the build that the other hosts run; the log there shows how to mend a new build"),
    STATUS("status"),
    INIT("init"),
    RECOVER("recover %2$s"),
    RECOVER_FROM("recover %2$s --from %1$s"),
    REINSTATE("reinstate %2$s --host %1$s"),
    DISCARD("discard %2$s --host %1$s"),
    RESTORE_SHARD("restore BACKUP_FILE --shard %2$s"),
    DELETE_SHARD("delete %2$s"),
    SKIP("skip %3$s --group %2$s"),
    RESTART_REPLICA("restart %2$s --host %1$s"),
    REPLACE("replace %1$s --group %2$s"),
    CHECK("check --group %2$s"),
    CANCEL_MOVE("cancel-move %2$s"),
    RESIZE("resize %2$s --hosts %1$s"),
    DRAIN("drain %s"),
    CANCEL_DRAIN("cancel-drain %s"),
    REMOVE("remove %s"),
    ADD("add %s PEER_ADDRESS"),
    ADD_LEARNER("add %s PEER_ADDRESS --client-address REMOTE_ADDRESS --group %s --promote"),
    PROMOTE("promote %s --group %s"),
    SET_SESSION_LIMITS("set-session-limits --group %2$s --max-sessions COUNT --max-bytes BYTES"),
    RAISE_VERSION("raise-version %3$s"),
    RAISE_MAX_SESSIONS("set-session-limits --group %2$s --max-sessions %3$s"),
    /** Its number is in MiB. */
    RAISE_MAX_BYTES("set-session-limits --group %2$s --max-bytes %3$sMiB"),
    RAISE_LEVEL("raise-level"),
    SNAPSHOT("snapshot --group %2$s");

    private final String format;

    Action(String format) {
      this.format = format;
    }
  }

  private static final int MAX_NAMED = 8;

  /** Copies the lists. */
  public Step {
    groups = List.copyOf(groups);
    hosts = List.copyOf(hosts);
  }

  Step losing(String what) {
    return new Step(action, groups, hosts, number, what);
  }

  /** Whether {@link #text} is a command line. */
  public boolean isCommand() {
    return action.compareTo(Action.STATUS) >= 0;
  }

  /** An instruction, or a {@code balsa-admin} command. Words in capitals are to be filled in. */
  public String text() {
    String group =
        switch (groups.size()) {
          case 0 -> "";
          case 1 -> idOf(groups.get(0));
          default -> "--all";
        };
    if (!isCommand()) {
      return action.format.formatted(named("host", hosts), group);
    }
    String ids = hosts.stream().map(String::valueOf).collect(Collectors.joining(","));
    String down =
        switch (action) {
          case SKIP -> " --without " + ids;
          case RESTORE_SHARD -> " --stopped " + ids;
          default -> "";
        };
    return "balsa-admin "
        + action.format.formatted(ids, group, number).replace("  ", " ").strip()
        + (hosts.isEmpty() ? "" : down);
  }

  private static String idOf(long group) {
    return group == Shards.CATALOG_GROUP ? "catalog" : Long.toString(group);
  }

  /** Such as "hosts 4 and 5", or "groups catalog, 1, ... and 992 more". */
  static String named(String noun, Collection<Long> ids) {
    List<String> names =
        ids.stream().map(noun.equals("host") ? MemberId::text : Step::idOf).toList();
    if (names.size() <= 1) {
      return names.isEmpty() ? "the " + noun + "s" : noun + " " + names.get(0);
    }
    int first = Math.min(names.size() - 1, MAX_NAMED);
    String last = first == names.size() - 1 ? names.get(first) : names.size() - first + " more";
    return noun + "s " + String.join(", ", names.subList(0, first)) + " and " + last;
  }

  /** The text, with the loss in parentheses. */
  @Override
  public String toString() {
    return loss.isEmpty() ? text() : text() + " (" + loss + ")";
  }
}
