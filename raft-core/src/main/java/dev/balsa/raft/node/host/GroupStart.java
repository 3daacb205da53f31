// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import static dev.balsa.raft.model.GatedFeature.STRICT_MODE_KEEPS_VALUES;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.loop.HostLoop;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.peers.PeerGate;
import dev.balsa.raft.node.repair.GroupRepair;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.trace.TraceSink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Brings a group up from what the log engine has of it, or begins it. */
public final class GroupStart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private GroupStart() {}

  /** Where a group comes from that the log engine does not know, or has not been admitted to. */
  public interface Origin {
    /** The configuration to begin with. */
    Membership membership(long group, MemberId self) throws IOException;

    /** Whom to hear and answer while there is none. */
    Members contacts(long group) throws IOException;

    /** Whether a new group begins with the data that its state machine holds. */
    default boolean hasState() {
      return false;
    }

    /** The file from which the state machine takes that data; empty if it holds it already. */
    default Optional<Path> source() {
      return Optional.empty();
    }

    /** Whether a new group of this origin is built without any I/O. */
    default boolean isImmediate() {
      return false;
    }
  }

  /** A group that begins with these members; null for one that is known already. */
  public static Origin bootstrap(Members members, Transport transport) {
    return new Origin() {
      @Override
      public Membership membership(long group, MemberId self) {
        if (members == null) {
          throw unknown("the data directory of member " + self + " knows nothing of group ", group);
        }
        Addresses.require(members, transport);
        Membership first = Addresses.normalized(members, transport);
        if (!first.contains(self.id())) {
          throw new IllegalStateException(
              "member "
                  + self
                  + " is not among the first members of group "
                  + group
                  + "; name it there, or let it join(...) once the group has admitted it");
        }
        return first;
      }

      @Override
      public Members contacts(long group) {
        throw unknown("nobody has admitted this member yet to group ", group);
      }

      @Override
      public boolean isImmediate() {
        return true;
      }
    };
  }

  /** The same, for a group that begins with the data in its state machine. */
  public static Origin fromState(Origin founder, Optional<Path> source) {
    return new Origin() {
      @Override
      public Optional<Path> source() {
        return source;
      }

      @Override
      public Membership membership(long group, MemberId self) throws IOException {
        return founder.membership(group, self);
      }

      @Override
      public Members contacts(long group) throws IOException {
        return founder.contacts(group);
      }

      @Override
      public boolean hasState() {
        return true;
      }
    };
  }

  private static IllegalStateException unknown(String problem, long group) {
    return new IllegalStateException(
        problem
            + group
            + "; name the first members with bootstrap(...) to begin it, or members of it with"
            + " join(...) to become one, or give the directory that this member had before");
  }

  /** A group that this member waits to be admitted to. */
  public static Origin join(Contacts contacts) {
    return new Origin() {
      @Override
      public Membership membership(long group, MemberId self) {
        return Membership.NONE;
      }

      @Override
      public Members contacts(long group) throws IOException {
        Members found = contacts.find();
        if (found == null || found.addresses().isEmpty()) {
          throw unknown("there is nobody whom this member could ask for group ", group);
        }
        return found;
      }
    };
  }

  /**
   * A group that this member was in before it lost its state. Whatever the caller says, it is never
   * founded again; the founders only serve as contacts.
   */
  static Origin former(Origin given, MemberId self) {
    return new Origin() {
      @Override
      public Membership membership(long group, MemberId unused) {
        return Membership.NONE;
      }

      @Override
      public Members contacts(long group) {
        try {
          Members founders = Members.none();
          for (Member member : given.membership(group, self).members()) {
            founders = founders.and(member.id(), Members.addressOf(member), "");
          }
          return founders.addresses().isEmpty() ? given.contacts(group) : founders;
        } catch (IOException | IllegalStateException e) {
          // The leader connects by itself, and its handshake has its address.
          return Members.none();
        }
      }
    };
  }

  /** Finds the members of a group, when they have to be known. */
  public interface Contacts {
    Members find() throws IOException;
  }

  static <R> GroupLoop<R> start(
      HostContext context,
      HostLoop loop,
      PeerGate gate,
      long id,
      MachineStart<R> state,
      Origin origin,
      RecoveredLog log,
      LongFunction<TraceSink> traces)
      throws IOException {
    LogIdentity identity = context.identity;
    loop.peers().conflicts().requireNotSuperseded(id, StoredLevels.latest(log));
    // A replacement's log names its predecessor until the entry that binds it.
    boolean isFirstDirectory = !context.directory.state().isReplacement();
    if (isFirstDirectory) {
      requireOwnDirectory(context, id, log.snapshot().membership());
    }
    requireSupportedLevel(context, id, log);
    GroupMachine<R> machine = state.open(log);
    maybeLogRelease(context, machine.control());
    long applied = state.recover(machine, log);
    if (machine.control() != null) {
      machine.control().checkStart(context, id, applied, log);
    }
    RaftConfig config =
        HostSettings.coreConfig(context.options, identity.member(), id, identity.bootEpoch());
    HostedNode raw = new HostedNode(config, log, applied, traces.apply(id));
    state.maybeRequestState(raw);
    Tombstone tombstone = context.storage.tombstone(id);
    if (tombstone != null) {
      raw.setForgottenLog(tombstone.last());
    }
    if (loop.peers().successors().onStart(id, raw.status().membership().founding())) {
      raw.setSuperseded(true);
    }
    GroupCore core = new GroupCore(raw);
    GroupRepair.requireRepairable(context, id, core);
    if (isFirstDirectory) {
      requireOwnDirectory(context, id, core.status().membership());
    }

    // A database with a higher index has run commands in another group, and keeps that one's mode.
    boolean isForeignData = origin.hasState() && log.snapshot().index() == 1;
    if (isForeignData
        && context.mode.isStrictForNewGroups()
        && isYoung(core.status().membership())) {
      Optional.ofNullable(machine.control()).ifPresent(HostedMachine::onImport);
    }

    loop.peers().recover(id, log);
    if (core.status().membership().members().isEmpty()) {
      loop.peers().introduce(id, origin.contacts(id));
    }
    return new GroupLoop<>(context, loop, state.health, gate, core, machine, log);
  }

  /**
   * A program names its import at every start, and may have crashed just after the first. A group
   * at an older level, however, may have run commands without any settings.
   */
  private static boolean isYoung(Membership members) {
    return !EstablishedGroups.isEstablished(members)
        || STRICT_MODE_KEEPS_VALUES.isOn(members.featureLevel());
  }

  /** Once for each host. With shards, the first group is the catalog, which has their version. */
  private static void maybeLogRelease(HostContext context, HostedMachine control) {
    if (context.state.reportedRelease.compareAndSet(false, true)) {
      LOG.info(
          "member {} runs Balsa {}, and supports application version {}",
          MemberId.text(context.identity.member().id()),
          BalsaRelease.CURRENT,
          control == null ? 1 : control.supportedVersion());
    }
  }

  /** A release must not apply, or vote on, a log that may hold what it cannot read. */
  private static void requireSupportedLevel(HostContext context, long id, RecoveredLog log) {
    int level = log.snapshot().membership().featureLevel();
    for (Entry entry : log.configurations()) {
      level = Math.max(level, MembershipCodec.decode(entry.id(), entry.data()).featureLevel());
    }
    if (level > context.maxFeatureLevel) {
      throw new IllegalStateException(
          "group "
              + id
              + " is at feature level "
              + level
              + " and this release supports level "
              + context.maxFeatureLevel
              + "; start the member with the newer release again");
    }
  }

  /**
   * A directory whose own log says that this id belongs to another one was copied together from
   * two: its votes and acknowledgements are nobody's.
   */
  private static void requireOwnDirectory(HostContext context, long id, Membership membership) {
    MemberId self = context.identity.member();
    Member named = membership.member(self.id());
    if (named != null && !named.memberId().matches(self)) {
      String finding =
          "the log of group "
              + id
              + " names "
              + named.memberId()
              + ", but its directory is that of "
              + self;
      HandshakeRefusal reason = HandshakeRefusal.WRONG_INCARNATION;
      Map<Long, Membership> groups = Map.of(id, membership);
      if (context.directory.mayRepair() && context.directory.obstacle(groups) == null) {
        // Also a replacement that has lost its record of being one.
        context.directory.refuse(reason, finding, groups);
        return;
      }
      throw new PeerRefusalException(
          reason,
          finding
              + "; restore the member's own directory, or remove it from the cluster and add it anew"
              + " under another id");
    }
  }
}
