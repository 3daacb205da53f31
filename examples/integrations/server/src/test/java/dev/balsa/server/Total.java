// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.remote.Protocol;
import java.util.Map;

/** A sum, and a whole server for it. */
class Total extends SumMachine {
  static final Protocol<Long, Long, Long, Long> PROTOCOL =
      new Protocol<>(Codec.LONG, Codec.LONG, Codec.LONG, Codec.LONG);
  static final long HALTS_GROUP = Long.MIN_VALUE;
  static final long ENDS_HOST = HALTS_GROUP + 1;

  public static void main(String[] args) {
    server()
        .onStart(
            server ->
                server.onClose(() -> System.out.println("closing; ready: " + server.isReady())))
        .run(args);
  }

  static BalsaServer.Builder<Long, Long, Total> server() {
    return BalsaServer.of(PROTOCOL, new Total(), (machine, query) -> machine.total)
        .defaults(Map.of("wal.segment-bytes", "256KB", "node.request-timeout", "60s"));
  }

  @Override
  protected Long apply(Long amount, long index) {
    if (amount == HALTS_GROUP) {
      throw new IllegalStateException("injected");
    }
    if (amount == ENDS_HOST) {
      throw new InternalError("injected");
    }
    return super.apply(amount, index);
  }
}
