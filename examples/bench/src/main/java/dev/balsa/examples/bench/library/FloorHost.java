// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.library.FloorLink.Message;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.node.Members;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A host that does only what replication cannot avoid, which shows the machine's limit. It is not
 * Raft: host {@code g % 3} always leads group {@code g}, and nothing may fail. Host 0 takes the
 * load, and a command completes there once two hosts have synced it.
 *
 * <p><b>Threads.</b> As in Balsa, a loop owns the groups and the connections, and hands batches to
 * a log thread and an apply thread. Any thread may propose.
 */
@NullMarked
final class FloorHost implements Proposer {
  private static final int HOSTS = 3;

  private static final class Group {
    final int id;
    final long[] synced = new long[HOSTS];
    final Queue<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();
    List<byte[]> proposed = new ArrayList<>();
    long last;
    long committed;
    boolean hasWork;

    Group(int id) {
      this.id = id;
    }

    int leader() {
      return id % HOSTS;
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Proposal(byte[] command, CompletableFuture<Boolean> done) {}

  private record Append(Group group, long last, List<byte[]> commands) {}

  private final int self;
  private final List<Group> groups;
  private final Selector selector = Selector.open();
  private final FloorLink[] links = new FloorLink[HOSTS];
  private final AtomicBoolean mayBlock = new AtomicBoolean();
  private final Queue<Proposal> proposals = new ConcurrentLinkedQueue<>();
  private final Queue<List<Append>> synced = new ConcurrentLinkedQueue<>();
  private final Queue<Group> withWork = new ArrayDeque<>();
  private final Stage<List<Append>> logThread;
  private final Stage<List<CompletableFuture<Boolean>>> applyThread;

  // What the current iteration hands to those threads.
  private List<Append> appends = new ArrayList<>();
  private List<CompletableFuture<Boolean>> completions = new ArrayList<>();
  private boolean hasCommitted;

  private int nextGroup;

  private FloorHost(int self, int groupCount, FloorLog log) throws IOException {
    this.self = self;
    groups = IntStream.range(0, groupCount).mapToObj(Group::new).toList();
    logThread =
        new Stage<>(
            "log",
            Integer.MAX_VALUE,
            batches -> {
              batches.forEach(all -> all.forEach(each -> log.append(each.group.id, each.commands)));
              log.sync();
              synced.addAll(batches);
              wake();
            });
    applyThread =
        new Stage<>(
            "apply",
            Integer.MAX_VALUE,
            batches -> batches.forEach(all -> all.forEach(done -> done.complete(true))));
  }

  /** Starts member 1, 2 or 3, and returns when it is connected to the others. */
  static FloorHost start(long id, Members members, int groups, Path directory)
      throws IOException, InterruptedException {
    FloorHost host = new FloorHost((int) id - 1, groups, new FloorLog(directory));
    host.connect(members);
    Stage.repeat("loop", host::iterate);
    return host;
  }

  /** Dials the hosts with lower numbers, and accepts the others. The first byte is the caller's. */
  private void connect(Members members) throws IOException, InterruptedException {
    try (ServerSocketChannel server = ServerSocketChannel.open().bind(address(members, self))) {
      for (int peer = 0; peer < self; peer++) {
        int callee = peer;
        Questions.await("host " + peer, () -> dial(callee, address(members, callee)));
      }
      for (int callers = HOSTS - 1 - self; callers > 0; callers--) {
        SocketChannel channel = server.accept();
        int peer = channel.socket().getInputStream().read();
        links[peer] = new FloorLink(channel, selector, peer);
      }
    }
  }

  private boolean dial(int peer, InetSocketAddress address) throws IOException {
    try {
      SocketChannel channel = SocketChannel.open(address);
      channel.write(ByteBuffer.wrap(new byte[] {(byte) self}));
      links[peer] = new FloorLink(channel, selector, peer);
      return true;
    } catch (ConnectException notListeningYet) {
      return false;
    }
  }

  private static InetSocketAddress address(Members members, int host) {
    String[] parts = Objects.requireNonNull(members.addresses().get(host + 1L)).split(":", -1);
    return new InetSocketAddress(parts[0], Integer.parseInt(parts[1]));
  }

  @Override
  public boolean isLeader() {
    return self == 0;
  }

  @Override
  public CompletableFuture<?> propose(byte[] command) {
    Proposal proposal = new Proposal(command, new CompletableFuture<>());
    proposals.add(proposal);
    wake();
    return proposal.done;
  }

  private void wake() {
    if (mayBlock.get() && mayBlock.getAndSet(false)) {
      selector.wakeup();
    }
  }

  private void iterate() throws IOException {
    receive();
    for (Proposal next = proposals.poll(); next != null; next = proposals.poll()) {
      nextGroup = (nextGroup + 1) % groups.size();
      Group group = schedule(groups.get(nextGroup));
      group.proposed.add(next.command);
      group.waiting.add(next.done);
    }
    for (List<Append> batch = synced.poll(); batch != null; batch = synced.poll()) {
      batch.forEach(this::onSynced);
    }
    for (Group group = withWork.poll(); group != null; group = withWork.poll()) {
      advance(group);
    }
    flush();
  }

  private void receive() throws IOException {
    mayBlock.set(true);
    if (proposals.isEmpty() && synced.isEmpty()) {
      selector.select();
    } else {
      selector.selectNow();
    }
    mayBlock.set(false);
    for (SelectionKey key : selector.selectedKeys()) {
      int peer = (Integer) key.attachment();
      links[peer].receive(message -> onMessage(peer, message));
    }
    selector.selectedKeys().clear();
  }

  private Group schedule(Group group) {
    if (!group.hasWork) {
      group.hasWork = true;
      withWork.add(group);
    }
    return group;
  }

  private void onMessage(int peer, Message message) {
    Group group = groups.get(message.group());
    switch (message.kind()) {
      case FloorLink.FORWARD -> schedule(group).proposed.addAll(message.commands());
      case FloorLink.ACKNOWLEDGE -> schedule(group).synced[peer] = message.index();
      default -> {
        append(group, message.commands());
        commit(group, message.index());
      }
    }
  }

  private void onSynced(Append append) {
    Group group = append.group;
    if (group.leader() == self) {
      schedule(group).synced[self] = append.last;
    } else {
      links[group.leader()].send(
          new Message(FloorLink.ACKNOWLEDGE, group.id, append.last, List.of()));
    }
  }

  private void advance(Group group) {
    List<byte[]> commands = group.proposed;
    group.proposed = new ArrayList<>();
    group.hasWork = false;
    if (group.leader() != self) {
      links[group.leader()].send(new Message(FloorLink.FORWARD, group.id, 0, commands));
      return;
    }
    long[] at = group.synced;
    long onTwo = Math.max(Math.min(at[0], at[1]), Math.min(at[2], Math.max(at[0], at[1])));
    boolean isNews = onTwo > group.committed;
    commit(group, onTwo);
    append(group, commands);
    for (int peer = 0; peer < HOSTS; peer++) {
      // Only host 0 waits for a commit; the other learns of it with the next commands.
      if (peer != self && (!commands.isEmpty() || (isNews && peer == 0))) {
        links[peer].send(new Message(FloorLink.APPEND, group.id, onTwo, commands));
      }
    }
  }

  private void append(Group group, List<byte[]> commands) {
    if (!commands.isEmpty()) {
      group.last += commands.size();
      appends.add(new Append(group, group.last, commands));
    }
  }

  private void commit(Group group, long index) {
    hasCommitted |= index > group.committed;
    for (long next = group.committed; next < index && self == 0; next++) {
      completions.add(group.waiting.remove());
    }
    group.committed = index;
  }

  private void flush() throws IOException {
    for (int peer = 0; peer < HOSTS; peer++) {
      if (peer != self) {
        links[peer].flush();
      }
    }
    if (!appends.isEmpty()) {
      logThread.add(appends);
      appends = new ArrayList<>();
    }
    if (hasCommitted) { // also without completions: every host wakes its apply thread
      applyThread.add(completions);
      completions = new ArrayList<>();
      hasCommitted = false;
    }
  }
}
