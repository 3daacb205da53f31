// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import dev.balsa.examples.bench.library.LoadProtocol;
import dev.balsa.examples.bench.library.Proposer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A {@link JRaftMember} whose load is lease reads. */
@NullMarked
final class JRaftLeaseReads implements Proposer {
  private static final byte[] NO_CONTEXT = {};

  private final Node node;

  private JRaftLeaseReads(JRaftMember member) {
    this.node = member.node;
  }

  public static void main(String[] arguments) {
    LoadProtocol.serve(
        () ->
            new JRaftLeaseReads(
                new JRaftMember(
                    MemberArguments.parse(arguments), ReadOnlyOption.ReadOnlyLeaseBased)));
  }

  /** A leader refuses reads until it has committed in its term. */
  @Override
  public boolean isLeader() {
    return node.isLeader()
        && propose(NO_CONTEXT).handle((index, failure) -> failure == null).join();
  }

  @Override
  public CompletableFuture<?> propose(byte[] ignored) {
    CompletableFuture<Long> read = new CompletableFuture<>();
    node.readIndex(
        NO_CONTEXT,
        new ReadIndexClosure() {
          @Override
          public void run(Status status, long index, byte[] context) {
            if (status.isOk()) {
              read.complete(index);
            } else {
              read.completeExceptionally(new IllegalStateException(status.toString()));
            }
          }
        });
    return read;
  }
}
