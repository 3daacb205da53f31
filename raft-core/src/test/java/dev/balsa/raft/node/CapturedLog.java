// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Collects what is logged through SLF4J, and by gRPC through {@code java.util.logging}, from its
 * creation until it is closed. As a JUnit extension in an instance field, it closes after the test,
 * and prints the log if the test has failed. Declare that field after those whose initializers can
 * throw, or it is never closed.
 */
public final class CapturedLog implements AutoCloseable, AfterEachCallback {
  private final PrintStream original = System.err;
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final StreamHandler handler = new StreamHandler(bytes, new SimpleFormatter());

  public CapturedLog() {
    Logger.getLogger("").addHandler(handler);
    System.setErr(new PrintStream(bytes, true, StandardCharsets.UTF_8));
  }

  public String text() {
    handler.flush();
    return bytes.toString(StandardCharsets.UTF_8);
  }

  /** The lines that contain all of these parts. */
  public List<String> lines(String... parts) {
    return text().lines().filter(line -> Stream.of(parts).allMatch(line::contains)).toList();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    close();
    if (context.getExecutionException().isPresent()) {
      original.print(text());
    }
  }

  @Override
  public void close() {
    System.setErr(original);
    Logger.getLogger("").removeHandler(handler);
  }
}
