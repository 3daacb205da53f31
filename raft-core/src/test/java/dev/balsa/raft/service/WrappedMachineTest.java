// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.MachineControl;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Byte calls on a user's wrapper around a typed machine. */
class WrappedMachineTest {
  private static final byte[] PING = "ping".getBytes(UTF_8);

  /** Applies {@link #PING} itself, and passes on all other entries. */
  private static class Wrapper implements StateMachine<Applied<Long>> {
    final Total typed = new Total.InMemory();
    int pings;

    @Override
    public void apply(Batch<Applied<Long>> batch) {
      for (int i = 0; i < batch.size(); i++) {
        if (Arrays.equals(batch.command(i), PING)) {
          pings++;
        } else {
          typed.apply(new Single<>(batch, i));
        }
      }
    }

    @Override
    public Snapshot snapshot() {
      return typed.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
      typed.restore(in);
    }

    @Override
    public Optional<MachineControl> machineControl() {
      return typed.machineControl();
    }
  }

  private record Single<R>(StateMachine.Batch<R> batch, int at) implements StateMachine.Batch<R> {
    @Override
    public int size() {
      return 1;
    }

    @Override
    public long index(int position) {
      return batch.index(at);
    }

    @Override
    public byte[] command(int position) {
      return batch.command(at);
    }

    @Override
    public boolean isAwaited(int position) {
      return batch.isAwaited(at);
    }

    @Override
    public void result(int position, R result) {
      batch.result(at, result);
    }
  }

  private final Group group = new Group(null, id -> new Total.InMemory());

  private RaftNode<Applied<Long>> start(Wrapper wrapper) {
    return group.await(group.host(1).groupAsync(2, wrapper, Members.none().and(1, "m1", "")));
  }

  @Test
  void aWrapperGetsItsOwnCommands() {
    Wrapper wrapper = new Wrapper();
    var node = start(wrapper);

    group.await(node.propose(PING));
    assertThat(wrapper.pings).isOne();
    assertThat(group.await(TypedClient.of(Codec.LONG, node).propose(5L)).value()).isEqualTo(5);
  }

  @Test
  void bytesForTheTypedMachineAreStillChecked() {
    var node = start(new Wrapper());

    assertRefuses(node, Codec.LONG.encode(5L));
    assertRefuses(node, Operation.CODEC.encode(new Operation.Plain(new byte[7])));
  }

  @Test
  void aWrapperWithoutRawCommandsGetsNone() {
    class Forwarding extends Wrapper {
      @Override
      public boolean acceptsRawCommands() {
        return typed.acceptsRawCommands();
      }
    }
    assertRefuses(start(new Forwarding()), PING);
  }

  private void assertRefuses(RaftNode<Applied<Long>> node, byte[] bytes) {
    group.assertRejected(
        node.propose(bytes), RejectedException.Reason.INVALID_COMMAND, "TypedGroup");
  }
}
