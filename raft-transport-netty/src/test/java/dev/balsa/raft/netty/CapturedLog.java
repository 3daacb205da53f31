// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.waiting.Waits;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Captures what slf4j-simple writes to standard error during a test. */
public final class CapturedLog implements BeforeEachCallback, AfterEachCallback {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private PrintStream original;

  @Override
  public void beforeEach(ExtensionContext context) {
    original = System.err;
    System.setErr(new PrintStream(bytes, true, UTF_8));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    System.setErr(original);
    if (context.getExecutionException().isPresent()) {
      original.print(bytes.toString(UTF_8));
    }
  }

  /** The lines that contain all of these parts. */
  public List<String> lines(String... parts) {
    List<String> wanted = List.of(parts);
    return bytes
        .toString(UTF_8)
        .lines()
        .filter(l -> wanted.stream().allMatch(l::contains))
        .toList();
  }

  void await(String... parts) {
    Waits.await(() -> !lines(parts).isEmpty());
  }
}
