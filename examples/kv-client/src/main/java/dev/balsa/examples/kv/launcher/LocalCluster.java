// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Member processes that live no longer than this JVM. Closing the cluster kills them and keeps
 * their files.
 *
 * <p><b>Threads.</b> One thread at a time; {@link #close} may be called from any thread.
 */
@NullMarked
public class LocalCluster implements AutoCloseable {
  private final List<String> program;
  private final List<String> commonFlags;
  private final Path dataRoot;
  private final Path logRoot;
  private final List<MemberProcess> founders;
  private final List<MemberProcess> members = new CopyOnWriteArrayList<>();
  private final Thread shutdownHook;

  /**
   * Reserves ports for the founding members, and starts none of them.
   *
   * @param program the command that runs a member
   * @param commonFlags given to every member, before the flags that identify it
   * @param names the names of the founding members
   * @param dataRoot holds a data directory {@code NAME} for each member
   * @param logRoot holds a file {@code NAME.log} for each member
   */
  public LocalCluster(
      List<String> program,
      List<String> commonFlags,
      List<String> names,
      Path dataRoot,
      Path logRoot) {
    this.program = List.copyOf(program);
    this.commonFlags = List.copyOf(commonFlags);
    this.dataRoot = dataRoot;
    this.logRoot = logRoot;
    for (String name : names) {
      add(name);
    }
    founders = List.copyOf(members);
    List<MemberProcess> all = members;
    shutdownHook = new Thread(() -> all.forEach(MemberProcess::kill), "kill-members");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Reserves ports for one more member. The caller adds it to the running cluster. */
  public final MemberProcess add(String name) {
    MemberProcess member = new MemberProcess(members.size() + 1, name, program, dataRoot, logRoot);
    members.add(member);
    return member;
  }

  public final List<MemberProcess> members() {
    return Collections.unmodifiableList(members);
  }

  /** The member with this number, counted from 1. */
  public final MemberProcess member(int number) {
    return members.get(number - 1);
  }

  /** All flags of a founding member. */
  public final List<String> flags(MemberProcess member) {
    return withCommonFlags(member.flags(Member.initialCluster(founders), false));
  }

  private List<String> withCommonFlags(List<String> own) {
    List<String> flags = new ArrayList<>(commonFlags);
    flags.addAll(own);
    return flags;
  }

  /** Starts or restarts a member with {@link #flags}, and does not wait for it. */
  public final Process start(MemberProcess member) {
    return member.start(flags(member));
  }

  /** Starts a new member of a running cluster that consists of all {@link #members}. */
  public final void join(MemberProcess member) {
    join(member, Member.initialCluster(members));
  }

  /** Starts a new member of a running cluster with this value of {@code --initial-cluster}. */
  public final void join(MemberProcess member, String initialCluster) {
    member.start(withCommonFlags(member.flags(initialCluster, true)));
  }

  /** A member's status, or null if it does not run or does not answer within 2 s. */
  public static @Nullable StatusResponse status(MemberProcess member) {
    try {
      return member.isAlive()
          ? MaintenanceGrpc.newBlockingStub(member.channel())
              .withDeadlineAfter(2, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance())
          : null;
    } catch (StatusRuntimeException e) {
      member.channel().resetConnectBackoff();
      return null;
    }
  }

  /** Waits until a running member reports that it is the leader. */
  public final MemberProcess awaitLeader(Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    do {
      MemberProcess leader = leader();
      if (leader != null) {
        return leader;
      }
      Processes.sleep(Processes.POLL_MILLIS);
    } while (System.nanoTime() - deadlineNanos < 0);
    throw new LaunchException(
        program.get(0) + " has no leader after " + timeout.toSeconds() + " s");
  }

  private @Nullable MemberProcess leader() {
    MemberProcess leader = null;
    long leaderTerm = -1;
    for (MemberProcess member : members) {
      StatusResponse status = status(member);
      // A deposed leader may still name itself, in an older term.
      if (status != null
          && status.getLeader() != 0
          && status.getLeader() == status.getHeader().getMemberId()
          && status.getRaftTerm() > leaderTerm) {
        leader = member;
        leaderTerm = status.getRaftTerm();
      }
    }
    return leader;
  }

  @Override
  public void close() {
    members.forEach(Member::closeChannel);
    members.forEach(MemberProcess::kill);
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down already.
    }
  }

  /** Deletes a directory with its contents, if it exists. Does not follow symbolic links. */
  public static void deleteTree(Path tree) {
    if (!Files.exists(tree)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new LaunchException("cannot delete " + tree, e);
    }
  }
}
