// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.NullMarked;

/** The standard streams as bytes, and which of them are terminals. */
@NullMarked
record Streams(InputStream in, OutputStream out, boolean isOutTerminal, boolean isErrTerminal) {
  /** Java cannot test a single stream, so the script lists the descriptors that are terminals. */
  static Streams standard() {
    String terminals = System.getProperty("balsa.admin.terminals", "");
    // System.out would hide a full disk or a closed pipe.
    return new Streams(
        System.in,
        new FileOutputStream(FileDescriptor.out),
        terminals.contains("1"),
        terminals.contains("2"));
  }
}
