// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import dev.balsa.examples.bench.library.LoadProtocol;
import dev.balsa.examples.bench.library.Proposer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * A SOFAJRaft member with the library's defaults: the RocksDB log, the Bolt transport, pipelined
 * replication, batches of 32 tasks and no metrics.
 *
 * <p><b>Durability.</b> {@code sync}, a default, makes RocksDB sync each batch of entries. {@code
 * syncMeta} is switched on so that term and vote are synced too; commands do not pay for it.
 */
@NullMarked
final class JRaftMember implements Proposer {
  final Node node;
  final BoltRpcServer server;

  JRaftMember(MemberArguments arguments) throws IOException {
    this(arguments, ReadOnlyOption.ReadOnlySafe);
  }

  JRaftMember(MemberArguments arguments, ReadOnlyOption reads) throws IOException {
    Path directory = Files.createDirectories(arguments.directory());
    // Bolt would otherwise log below the user's home directory.
    System.setProperty("logging.path", directory.toString());
    List<PeerId> members =
        arguments.addresses().stream()
            .map(address -> new PeerId(address.getHostString(), address.getPort()))
            .toList();
    PeerId self = members.get(arguments.index());

    NodeOptions options = new NodeOptions();
    options.setInitialConf(new Configuration(members));
    options.setFsm(new Nothing());
    options.setLogUri(directory.resolve("log").toString());
    options.setRaftMetaUri(directory.resolve("meta").toString());
    options.getRaftOptions().setSync(true);
    options.getRaftOptions().setSyncMeta(true);
    options.getRaftOptions().setReadOnlyOptions(reads);

    // The server that RaftGroupService would create, except that it binds to one address.
    server = new BoltRpcServer(new RpcServer(self.getIp(), self.getPort(), true));
    RaftRpcServerFactory.addRaftRequestProcessors(
        server,
        JRaftUtils.createExecutor("raft-rpc-", options.getRaftRpcThreadPoolSize()),
        JRaftUtils.createExecutor("cli-rpc-", options.getCliRpcThreadPoolSize()));
    node = new RaftGroupService("bench", self, options, server).start();
  }

  public static void main(String[] arguments) {
    LoadProtocol.serve(() -> new JRaftMember(MemberArguments.parse(arguments)));
  }

  @Override
  public boolean isLeader() {
    return node.isLeader();
  }

  @Override
  public CompletableFuture<?> propose(byte[] command) {
    CompletableFuture<Status> applied = new CompletableFuture<>();
    Closure done =
        status -> {
          if (status.isOk()) {
            applied.complete(status);
          } else {
            applied.completeExceptionally(new IllegalStateException(status.toString()));
          }
        };
    node.apply(new Task(ByteBuffer.wrap(command), done));
    return applied;
  }

  private static final class Nothing extends StateMachineAdapter {
    @Override
    public void onApply(Iterator commands) {
      for (; commands.hasNext(); commands.next()) {
        Closure done = commands.done();
        if (done != null) {
          done.run(Status.OK());
        }
      }
    }
  }
}
