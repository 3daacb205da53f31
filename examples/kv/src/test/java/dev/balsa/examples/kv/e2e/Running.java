// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.awaitValue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A command that goes on, and what it has said so far. */
public final class Running implements AutoCloseable {

  private final List<String> command;
  private final Path out;
  private final Process process;

  private Running(List<String> command) {
    this.command = command;
    try {
      out = Files.createTempFile("balsa-e2e", ".txt");
      process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(out.toFile())
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static Running command(String... words) {
    return new Running(List.of(words));
  }

  static Running etcdctl(String endpoints, String... words) {
    List<String> command = new ArrayList<>(List.of("env", "ETCDCTL_API=3", "etcdctl"));
    command.add("--endpoints=" + endpoints);
    command.addAll(List.of(words));
    return new Running(command);
  }

  public List<String> lines() {
    try {
      return Files.readAllLines(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until what it has said is as wanted. */
  public List<String> await(Predicate<List<String>> isEnough) {
    return awaitValue(this::lines, isEnough);
  }

  /** Asks it to end, as Ctrl-C does, and waits until it has. */
  int interrupt() {
    try {
      new ProcessBuilder("kill", "-INT", Long.toString(process.pid())).start().waitFor();
      return process.waitFor();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  int awaitEnd() {
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
    awaitEnd();
    out.toFile().delete();
  }
}
