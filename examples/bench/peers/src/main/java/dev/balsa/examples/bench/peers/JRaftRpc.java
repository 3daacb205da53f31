// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import com.alipay.sofa.jraft.util.Endpoint;
import dev.balsa.examples.bench.library.LoadProtocol;
import dev.balsa.examples.bench.library.Proposer;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * A client of SOFAJRaft's own RPC, with its defaults: one asynchronous Bolt call per command, to a
 * processor on the leader's Raft port. It neither retries nor deduplicates.
 */
@NullMarked
final class JRaftRpc implements Proposer {
  private static final long TIMEOUT_MILLIS = 10_000;

  private final CliClientServiceImpl client = new CliClientServiceImpl();
  private final List<Endpoint> members;
  private volatile int leader;

  private JRaftRpc(MemberArguments arguments) throws IOException {
    // Bolt would otherwise log below the user's home directory.
    System.setProperty("logging.path", Files.createDirectories(arguments.directory()).toString());
    members =
        arguments.addresses().stream()
            .map(address -> new Endpoint(address.getHostString(), address.getPort()))
            .toList();
    client.init(new CliOptions());
  }

  /** Runs a member, or the client if the id is no member's. */
  public static void main(String[] words) {
    MemberArguments arguments = MemberArguments.parse(words);
    LoadProtocol.serve(
        () -> {
          if (arguments.index() == arguments.addresses().size()) {
            return new JRaftRpc(arguments);
          }
          JRaftMember member = new JRaftMember(arguments);
          member.server.registerProcessor(new Processor(member));
          return member;
        });
  }

  /** Whether the chosen member leads; if not, chooses the next. */
  @Override
  public boolean isLeader() {
    boolean leads = propose(new byte[1]).handle((result, failure) -> failure == null).join();
    int chosen = leader;
    leader = leads ? chosen : (chosen + 1) % members.size();
    return leads;
  }

  @Override
  public CompletableFuture<?> propose(byte[] command) {
    CompletableFuture<Object> applied = new CompletableFuture<>();
    Payload payload = new Payload();
    payload.bytes = command;
    try {
      client
          .getRpcClient()
          .invokeAsync(
              members.get(leader),
              payload,
              (result, failure) -> {
                if (Boolean.TRUE.equals(result)) {
                  applied.complete(result);
                } else {
                  applied.completeExceptionally(new IllegalStateException("not applied", failure));
                }
              },
              TIMEOUT_MILLIS);
    } catch (InterruptedException | RemotingException e) {
      applied.completeExceptionally(e);
    }
    return applied;
  }

  /** Not a record, which Hessian cannot deserialize. */
  static final class Payload implements Serializable {
    private static final long serialVersionUID = 1;
    byte[] bytes = {};
  }

  private record Processor(JRaftMember member) implements RpcProcessor<Payload> {
    @Override
    public void handleRequest(RpcContext context, Payload payload) {
      var _ =
          member
              .propose(payload.bytes)
              .whenComplete((result, failure) -> context.sendResponse(failure == null));
    }

    @Override
    public String interest() {
      return Payload.class.getName();
    }
  }
}
