// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.disk.UnlinkedFiles;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.MalformedLineException;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads messages from the standard input, a line each, until it ends. */
final class Main {
  private Main() {}

  /**
   * Runs a node.
   *
   * @param args none
   */
  public static void main(String[] args) throws IOException {
    run(DatabaseMember::start);
  }

  /** Owns the process: its standard streams, and its exit status if the member fails. */
  static void run(Member.Starter starter) {
    Lines lines = new Lines(new FileOutputStream(FileDescriptor.out));
    // Whoever prints prints where it harms nothing: the output belongs to the messages.
    System.setOut(System.err);
    Thread writer = new Thread(() -> write(lines), "lines");
    writer.setDaemon(true);
    writer.start();
    try (Node node = newNode(starter, lines)) {
      read(node);
    } catch (IOException | IllegalArgumentException | IllegalStateException e) {
      System.err.println("maelstrom-node: " + e.getMessage());
      System.exit(1);
    }
  }

  private static void write(Lines lines) {
    try {
      lines.run();
    } catch (RuntimeException e) {
      stop(e);
    }
  }

  /** A node that cannot go on is better gone than silent. */
  private static void stop(Throwable cause) {
    cause.printStackTrace();
    System.err.println("maelstrom-node: " + cause.getMessage());
    Runtime.getRuntime().halt(1);
  }

  private static void read(Node node) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      try {
        node.receive(Envelope.parse(line));
      } catch (MalformedLineException e) {
        System.err.println("maelstrom-node: a line is ignored, " + e.getMessage());
      }
    }
  }

  /** The node's data outlives the process only if BALSA_DATA_DIR says where to keep it. */
  private static Node newNode(Member.Starter starter, Lines lines) throws IOException {
    LeaseReads leases = Member.leaseReads(System.getenv("BALSA_LEASE_MILLIS"));
    String named = System.getenv("BALSA_DATA_DIR");
    if (named != null && !named.isEmpty()) {
      return new Node(
          starter, lines, FileSystem.real(), Path.of(named), Member.PATIENCE, leases, Main::stop);
    }
    Path temporary = Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath();
    if (!Files.isWritable(temporary)) {
      throw new IOException("cannot write to " + temporary + "; set BALSA_DATA_DIR");
    }
    Path directory = temporary.resolve("maelstrom-node");
    return new Node(
        starter,
        lines,
        new UnlinkedFiles(temporary),
        directory,
        Member.PATIENCE,
        leases,
        Main::stop);
  }
}
