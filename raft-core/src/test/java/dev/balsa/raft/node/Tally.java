// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A state machine that remembers every command, and answers each with how many it has seen. */
public final class Tally implements StateMachine<Integer> {
  private final List<String> commands = new ArrayList<>();

  /** What makes {@link #apply} throw, null for nothing. */
  String poison;

  /** Called before a batch is applied. */
  Runnable beforeApply = () -> {};

  /** Called before a view is written. */
  Runnable beforeWrite = () -> {};

  Runnable afterRead = () -> {};

  int restores;

  public static byte[] command(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public List<String> commands() {
    return commands;
  }

  @Override
  public void apply(Batch<Integer> batch) {
    beforeApply.run();
    for (int i = 0; i < batch.size(); i++) {
      String command = new String(batch.command(i), StandardCharsets.UTF_8);
      if (command.equals(poison)) {
        throw new IllegalArgumentException("poisoned by " + command);
      }
      commands.add(command);
      if (batch.isAwaited(i)) {
        batch.result(i, commands.size());
      }
    }
  }

  @Override
  public Snapshot snapshot() {
    String all = String.join("\n", commands);
    return out -> write(out, all);
  }

  private void write(OutputStream out, String all) throws IOException {
    beforeWrite.run();
    out.write(all.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void restore(InputStream in) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    in.transferTo(bytes);
    afterRead.run();
    commands.clear();
    commands.addAll(List.of(bytes.toString(StandardCharsets.UTF_8).split("\n")));
    restores++;
  }
}
