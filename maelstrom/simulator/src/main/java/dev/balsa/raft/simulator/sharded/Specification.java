// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.checker.Model;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** The user's model of a shard, and how to build its inputs. */
@NullMarked
public record Specification<S, I>(
    Model<S, I, Object> model, boolean predictsRejections, Inputs<I> inputs) {
  /** Builds the model's input from an encoded command. */
  public interface Inputs<I> {
    I of(byte[] command, Instant now, int version) throws IOException;
  }

  I input(byte[] command, long millis, int version) {
    try {
      return inputs.of(command, Instant.ofEpochMilli(millis), version);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "the newer version cannot decode a command of the older one", e);
    }
  }
}
