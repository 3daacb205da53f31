// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A member without a service, as a process of its own. It speaks {@link LoadProtocol}. */
final class LibraryMember {
  private LibraryMember() {}

  /**
   * Runs a member.
   *
   * @param arguments its id, its data directory, and all members as {@code id=host:port}
   */
  public static void main(String[] arguments) {
    LoadProtocol.serve(() -> start(arguments));
  }

  private static Proposer start(String[] arguments) throws IOException {
    long self = Long.parseLong(arguments[0]);
    Members members = Members.of(Arrays.copyOfRange(arguments, 2, arguments.length));
    MemberSetup setup = MemberSetup.ofThisJvm();
    if (setup.mode() == Mode.REMOTE) {
      if (!members.addresses().containsKey(self)) {
        return new RemoteProposer(members);
      }
      members = RemoteProposer.withClientAddresses(members);
    }
    RaftHost host =
        RaftHost.builder()
            .self(self)
            .storage(Wal.in(Path.of(arguments[1])))
            .transport(NettyTransport.builder().bind(members.addresses().get(self)).build())
            .options(options -> options.applyOnLoop(setup.applyOnLoop()))
            .bootstrap(members, "bench")
            .start();
    if (setup.mode() == Mode.REMOTE) {
      return RemoteProposer.serve(host, members);
    }
    if (setup.mode() == Mode.SESSIONS) {
      return new SessionProposer(host, setup.sessions());
    }
    List<RaftNode<Void>> nodes = new ArrayList<>();
    for (int id = 1; id <= (setup.mode() == Mode.GROUPS ? setup.groups() : 1); id++) {
      nodes.add(host.group(id, new Nothing()));
    }
    if (setup.mode() == Mode.LEASE_READS) {
      RaftNode<Void> node = nodes.get(0);
      node.setLeaseReads(LeaseReads.ofMillis(200));
    }
    return new GroupProposer(List.copyOf(nodes));
  }

  /** The service that there is none of. */
  private static final class Nothing implements StateMachine<Void> {
    @Override
    public void apply(Batch<Void> batch) {}

    @Override
    public Snapshot snapshot() {
      return out -> {};
    }

    @Override
    public void restore(InputStream in) {}
  }
}
