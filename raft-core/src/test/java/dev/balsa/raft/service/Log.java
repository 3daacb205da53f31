// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Applies entries to a machine directly, as a host would. */
final class Log {
  Total machine;
  long index;

  Log(Total machine) {
    this.machine = machine;
  }

  static byte[] amount(long amount) {
    return Codec.LONG.encode(amount);
  }

  Applied<Long> apply(Operation operation) {
    return applyBatch(List.of(Operation.CODEC.encode(operation))).get(0);
  }

  List<Applied<Long>> applyBatch(List<byte[]> entries) {
    List<Applied<Long>> results = new ArrayList<>();
    long first = index + 1;
    machine.apply(
        new StateMachine.Batch<>() {
          @Override
          public int size() {
            return entries.size();
          }

          @Override
          public long index(int position) {
            return first + position;
          }

          @Override
          public byte[] command(int position) {
            return entries.get(position).clone();
          }

          @Override
          public boolean isAwaited(int position) {
            return true;
          }

          @Override
          public void result(int position, Applied<Long> result) {
            results.add(result);
          }
        });
    index += entries.size();
    return results;
  }

  byte[] snapshot() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    machine.snapshot().writeTo(out);
    return out.toByteArray();
  }

  /** Continues with a new machine that has only what this one stored. */
  void restart() throws IOException {
    if (machine instanceof Total.Durable old) {
      old.flush().toCompletableFuture().join();
      Total.Durable next = new Total.Durable(old.file);
      next.looksUpKeys = old.looksUpKeys;
      next.open(null);
      machine = next;
    } else {
      byte[] snapshot = snapshot();
      machine = new Total.InMemory();
      machine.restore(new ByteArrayInputStream(snapshot));
    }
  }
}
