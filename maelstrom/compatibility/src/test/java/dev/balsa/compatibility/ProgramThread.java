// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Path;

/**
 * Runs a program on a thread of this JVM, in place of a process. The program needs a static method
 * {@code run(String[], InputStream, PrintStream)} that returns when its input ends.
 */
final class ProgramThread extends Process {
  private final OutputStream requests;
  private final InputStream answers;
  private final Thread thread;
  private volatile int exitValue;

  ProgramThread(Class<?> program, String[] arguments) throws IOException {
    Pipe input = Pipe.open();
    Pipe output = Pipe.open();
    requests = Channels.newOutputStream(input.sink());
    answers = Channels.newInputStream(output.source());
    thread = new Thread(() -> run(program, arguments, input, output), program.getSimpleName());
    thread.start();
  }

  /** The log that all programs in this JVM share. */
  static Path log() {
    String file = System.getProperty("org.slf4j.simpleLogger.logFile");
    assertThat(file).as("this JVM's log file; run this test with .ci/compatibility").isNotNull();
    return Path.of(file);
  }

  private void run(Class<?> program, String[] arguments, Pipe input, Pipe output) {
    try (InputStream in = Channels.newInputStream(input.source());
        PrintStream out = new PrintStream(Channels.newOutputStream(output.sink()), true, UTF_8)) {
      program
          .getMethod("run", String[].class, InputStream.class, PrintStream.class)
          .invoke(null, arguments, in, out);
    } catch (ReflectiveOperationException | IOException e) {
      exitValue = 1;
      throw new IllegalStateException(program.getSimpleName() + " has failed", e);
    }
  }

  @Override
  public OutputStream getOutputStream() {
    return requests;
  }

  @Override
  public InputStream getInputStream() {
    return answers;
  }

  @Override
  public InputStream getErrorStream() {
    return InputStream.nullInputStream();
  }

  @Override
  public int waitFor() throws InterruptedException {
    thread.join();
    return exitValue;
  }

  @Override
  public int exitValue() {
    if (thread.isAlive()) {
      throw new IllegalThreadStateException(thread.getName() + " is still running");
    }
    return exitValue;
  }

  /** Ends the input, because a thread cannot be killed. */
  @Override
  public void destroy() {
    try {
      requests.close();
      answers.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
