// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.GroupDeletedException;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.LogBackup;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * A library user's service, which the compatibility tests run with the jars of different builds.
 * Groups with an odd id run a {@link MemoryTotal}, the others a {@link DurableTotal}.
 *
 * <p>Arguments: {@code export DIR FILE}, {@code force DIR}, {@code restore FILE GROUP}, or {@code
 * serve DIR ID MEMBER...}. The last answers each line of its input with one line, and stops at the
 * input's end.
 */
public final class ServiceProgram {
  /** Starts the answer to a request that may be repeated. */
  public static final String RETRY = "retry: ";

  /** The entries that a log keeps below its snapshot. */
  public static final int TRAILING_ENTRIES = 10;

  private record Group(RaftNode<Applied<Long>> node, Supplier<Amount> total) {}

  private final RaftHost host;
  private final Map<Long, Group> groups = new HashMap<>();

  private ServiceProgram(RaftHost host) {
    this.host = host;
  }

  public static void main(String[] arguments) throws IOException {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws IOException {
    Path path = Path.of(arguments[1]);
    switch (arguments[0]) {
      case "export" -> OfflineRecovery.of(log(path)).exportBackup(Path.of(arguments[2]));
      case "force" -> OfflineRecovery.of(log(path)).forceMembership();
      case "restore" -> {
        LogBackup backup = LogBackup.open(path);
        MemoryTotal machine = new MemoryTotal();
        backup.restore(Long.parseLong(arguments[2]), machine);
        out.println(backup.groups() + " " + machine.state().describe());
      }
      default ->
          serve(
              path,
              Long.parseLong(arguments[2]),
              Members.of(Arrays.copyOfRange(arguments, 3, arguments.length)),
              in,
              out);
    }
  }

  private static WalConfig log(Path directory) {
    return WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20);
  }

  private static void serve(
      Path directory, long self, Members members, InputStream in, PrintStream out)
      throws IOException {
    try (RaftHost host =
        RaftHost.builder()
            .self(self)
            .storage(Wal.in(log(directory)))
            .machineDirectory(directory.resolve("machines"))
            .transport(NettyTransport.builder().bind(members.addresses().get(self)).build())
            .bootstrap(members)
            // The tests choose the leaders.
            .options(
                options ->
                    options.balanceLeaders(false).repair(true).trailingEntries(TRAILING_ENTRIES))
            .start()) {
      ServiceProgram program = new ServiceProgram(host);
      for (long group : host.storedGroups()) {
        program.start(group);
      }
      BufferedReader input = new BufferedReader(new InputStreamReader(in, UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        out.println(program.answer(line.split(" ", -1)));
      }
    }
  }

  private void start(long id) throws IOException {
    if (id % 2 == 1) {
      MemoryTotal machine = new MemoryTotal();
      groups.put(id, new Group(host.group(id, machine), machine::state));
    } else {
      DurableTotal machine = new DurableTotal();
      groups.put(id, new Group(host.group(id, machine), machine::total));
    }
  }

  private String answer(String[] words) throws IOException {
    try {
      return String.valueOf(onHost(words));
    } catch (GroupDeletedException e) {
      return "deleted";
    } catch (CompletionException e) {
      if (e.getCause() instanceof RejectedException rejection) {
        return rejection.reason().name();
      } else if (e.getCause() instanceof RefusedException
          || e.getCause() instanceof OutcomeUnknownException) {
        return RETRY + e.getCause().toString().replace('\n', ' ');
      }
      throw e;
    }
  }

  private Object onHost(String[] words) throws IOException {
    return switch (words[0]) {
      case "groups" ->
          new TreeSet<>(host.storedGroups()) + " deleted " + new TreeSet<>(host.deletedGroups());
      case "installed" -> host.metrics().snapshotsInstalled.value();
      case "checkpoint-bytes" -> host.metrics().checkpointBytesReceived.value();
      case "create" -> {
        start(number(words, 1));
        yield "ok";
      }
      case "delete" -> ok(host.forceDeleteGroup(number(words, 1)));
      default -> onGroup(groups.get(number(words, 1)), words);
    };
  }

  private static Object onGroup(Group group, String[] words) {
    RaftNode<Applied<Long>> node = group.node();
    TypedClient<Amount, Long> client =
        TypedClient.of(Amount.CODEC, node).withRetryTime(Duration.ofSeconds(2));
    return switch (words[0]) {
      case "level" -> node.status().membership().featureLevel();
      case "conflict" -> node.status().foundingConflict();
      case "leads" -> node.readyTerm() > 0;
      case "transfer" -> ok(node.transferLeadership(number(words, 2)));
      case "hears" ->
          node.status().progress().stream()
              .anyMatch(peer -> peer.id() == number(words, 2) && peer.active());
      case "snapshot" -> ok(node.takeSnapshot());
      case "read" -> node.read(group.total()).join().describe();
      case "open" -> client.openSession().join().id();
      case "close" -> ok(client.closeSession(number(words, 2)));
      case "max-sessions" ->
          ok(
              client.changeLimits(
                  SessionLimits.DEFAULT.withMaxSessions(Integer.parseInt(words[2]))));
      case "add-zero" -> ok(client.propose(Amount.of(0)));
      case "submit" -> {
        var _ = client.propose(Amount.of(number(words, 2)));
        yield "ok";
      }
      case "add-once" -> receipt(client.proposeOnce(words[2], Amount.of(1)));
      case "add-in-session" -> {
        long sequence = number(words, 3);
        yield receipt(
            client.proposeInSession(number(words, 2), sequence, sequence - 1, Amount.of(1)));
      }
      default -> RepairRequests.answer(node, words);
    };
  }

  private static long number(String[] words, int position) {
    return Long.parseLong(words[position]);
  }

  private static String ok(CompletableFuture<?> call) {
    call.join();
    return "ok";
  }

  /** The total after the command, and its index. A retry must get the same. */
  static String receipt(CompletableFuture<Applied<Long>> call) {
    Applied<Long> applied = call.join();
    return applied.value() + " at " + applied.index();
  }
}
