// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.contract;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** A copy of some directories: what a killed process would leave in them. */
final class FileImage implements AutoCloseable {
  private static final int MAX_ATTEMPTS = 1_000;

  private final List<Path> roots;
  private final Path store = Files.createTempDirectory("balsa-crash");

  /** The copy of each file and directory, parents first. */
  private final Map<Path, Path> copies = new TreeMap<>();

  FileImage(List<Path> roots) throws IOException {
    this.roots = roots;
  }

  /** Copies until no background thread has changed a file meanwhile. */
  void capture() throws IOException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        copyAll();
        if (matches()) {
          return;
        }
      } catch (NoSuchFileException e) {
        // It was deleted or renamed during the copy.
      }
    }
    throw new IOException("the files in " + roots + " keep changing");
  }

  private void copyAll() throws IOException {
    discard();
    for (Path path : list()) {
      Path copy = store.resolve(Integer.toString(copies.size()));
      // An empty file may be a lock, which Windows does not allow to be read.
      copies.put(path, isEmptyFile(path) ? Files.createFile(copy) : Files.copy(path, copy));
    }
  }

  boolean hasFiles() {
    return copies.values().stream().anyMatch(Files::isRegularFile);
  }

  /** Whether the directories hold exactly what was captured. */
  boolean matches() throws IOException {
    for (Path path : copies.keySet()) {
      if (!matches(path)) {
        return false;
      }
    }
    return list().equals(copies.keySet());
  }

  private boolean matches(Path path) throws IOException {
    Path copy = copies.get(path);
    if (copy == null || !Files.exists(path)) {
      return false;
    }
    if (Files.isDirectory(path) || Files.isDirectory(copy)) {
      return Files.isDirectory(path) && Files.isDirectory(copy);
    }
    return isEmptyFile(path) ? isEmptyFile(copy) : Files.mismatch(path, copy) < 0;
  }

  /** Undoes every change since the capture. */
  void restore() throws IOException {
    for (Path path : list().descendingSet()) {
      if (!matches(path)) {
        Files.delete(path);
      }
    }
    for (Map.Entry<Path, Path> each : copies.entrySet()) {
      if (!Files.exists(each.getKey())) {
        Files.copy(each.getValue(), each.getKey());
      }
    }
  }

  private NavigableSet<Path> list() throws IOException {
    NavigableSet<Path> paths = new TreeSet<>();
    for (Path root : roots) {
      try (Stream<Path> below = Files.walk(root)) {
        below.forEach(paths::add);
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
    return paths;
  }

  private static boolean isEmptyFile(Path path) throws IOException {
    return Files.isRegularFile(path) && Files.size(path) == 0;
  }

  private void discard() throws IOException {
    for (Path copy : copies.values()) {
      Files.delete(copy);
    }
    copies.clear();
  }

  @Override
  public void close() throws IOException {
    discard();
    Files.delete(store);
  }
}
