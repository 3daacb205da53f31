// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;

/** Collects what is logged through SLF4J, and by gRPC through {@code java.util.logging}. */
public final class CapturedLog implements AutoCloseable {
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

  @Override
  public void close() {
    System.setErr(original);
    Logger.getLogger("").removeHandler(handler);
  }
}
