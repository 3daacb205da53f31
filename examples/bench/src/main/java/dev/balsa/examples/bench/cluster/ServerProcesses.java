// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The processes that listen on a target's endpoints, if all of them are on this machine and may be
 * looked at: found through {@code /proc}, so on Linux only. CPU time is what the kernel counts, in
 * hundredths of a second.
 */
public final class ServerProcesses {
  private static final Path PROC = Path.of("/proc");
  private static final double TICKS_PER_SECOND = 100;
  private static final String LISTENING = "0A";

  private static final int MOST_SECONDS_OF_REST = 30;

  /** CPU seconds a second of all members together. */
  private static final double AT_REST = 0.2;

  private final Set<Long> pids;

  private ServerProcesses(Set<Long> pids) {
    this.pids = pids;
  }

  public static ServerProcesses of(Target target) {
    Set<Long> pids = new TreeSet<>();
    for (String endpoint : target.endpoints()) {
      OptionalLong pid =
          isLocal(endpoint) ? listener(Target.portOf(endpoint)) : OptionalLong.empty();
      if (pid.isEmpty()) {
        return new ServerProcesses(Set.of());
      }
      pids.add(pid.getAsLong());
    }
    return new ServerProcesses(pids);
  }

  public static ServerProcesses of(List<Process> processes) {
    return new ServerProcesses(processes.stream().map(Process::pid).collect(Collectors.toSet()));
  }

  /** CPU seconds used so far by all of them; NaN if they are not all known. */
  public double cpuSeconds() {
    if (pids.isEmpty()) {
      return Double.NaN;
    }
    double ticks = 0;
    for (long pid : pids) {
      ticks += ticks(pid);
    }
    return ticks / TICKS_PER_SECOND;
  }

  /**
   * Bytes written to disk so far by all of them; NaN if they are not all known. Linux counts a
   * page-cache folio in full when a process dirties it, and leaves out the file system's journal.
   */
  public double diskBytes() {
    return pids.isEmpty()
        ? Double.NaN
        : pids.stream().mapToDouble(ServerProcesses::diskBytes).sum();
  }

  private static double diskBytes(long pid) {
    try {
      for (String line : Files.readAllLines(PROC.resolve(pid + "/io"))) {
        if (line.startsWith("write_bytes:")) {
          return Long.parseLong(line.replaceAll("\\D", ""));
        }
      }
    } catch (IOException e) {
      // Reported as unknown.
    }
    return Double.NaN;
  }

  /** What one cluster has still to do after its turn must not slow down the other's. */
  public static void awaitRest(List<ServerProcesses> servers) throws InterruptedException {
    double before = cpuSeconds(servers);
    for (int second = 0; second < MOST_SECONDS_OF_REST; second++) {
      Thread.sleep(1000);
      double now = cpuSeconds(servers);
      if (!(now - before > AT_REST)) {
        return;
      }
      before = now;
    }
  }

  private static double cpuSeconds(List<ServerProcesses> servers) {
    return servers.stream().mapToDouble(ServerProcesses::cpuSeconds).sum();
  }

  private static double ticks(long pid) {
    try {
      String stat = Files.readString(PROC.resolve(pid + "/stat"));
      // The command's name, in parentheses, may hold blanks: count fields after it. See proc(5).
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
      return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    } catch (IOException e) {
      return Double.NaN;
    }
  }

  private static boolean isLocal(String endpoint) {
    try {
      return InetAddress.getByName(Target.hostOf(endpoint)).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static OptionalLong listener(int port) {
    for (String table : List.of("net/tcp", "net/tcp6")) {
      for (String inode : listeningInodes(table, port)) {
        OptionalLong pid = ownerOf("socket:[" + inode + "]");
        if (pid.isPresent()) {
          return pid;
        }
      }
    }
    return OptionalLong.empty();
  }

  private static List<String> listeningInodes(String table, int port) {
    List<String> inodes = new ArrayList<>();
    try {
      for (String line : Files.readAllLines(PROC.resolve(table))) {
        String[] fields = line.strip().split("\\s+");
        boolean ours =
            fields.length > 9
                && fields[3].equals(LISTENING)
                && fields[1].endsWith(":%04X".formatted(port));
        if (ours) {
          inodes.add(fields[9]);
        }
      }
    } catch (IOException e) {
      return List.of();
    }
    return inodes;
  }

  private static OptionalLong ownerOf(String socket) {
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (Path process : processes) {
        if (holds(process, socket)) {
          return OptionalLong.of(Long.parseLong(process.getFileName().toString()));
        }
      }
    } catch (IOException e) {
      return OptionalLong.empty();
    }
    return OptionalLong.empty();
  }

  private static boolean holds(Path process, String socket) {
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
      for (Path descriptor : descriptors) {
        if (Files.readSymbolicLink(descriptor).toString().equals(socket)) {
          return true;
        }
      }
    } catch (IOException | java.nio.file.DirectoryIteratorException e) {
      // Another user's, or gone meanwhile.
      return false;
    }
    return false;
  }
}
