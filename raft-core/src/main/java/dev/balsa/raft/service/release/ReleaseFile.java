// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The resource that holds the previous release. docs/6-internals/checkpoints.md has its format.
 * Immutable.
 */
@NullMarked
public final class ReleaseFile {
  /** Not .jar or .zip, which many projects make Git ignore. */
  public static final String NAME = "previous.release";

  /** It sorts last, so a file that is cut off lacks it. */
  private static final String INDEX = "release.txt";

  private static final String FORMAT = "balsa kept release 2";

  /** What the file has of one jar of the deployed class path. */
  enum Role {
    /** A copy of the machine's jar. */
    MACHINE,
    COPY,
    /** Only its hash. The new release must have the same jar. */
    PINNED,
    /** As {@link #PINNED}, and it cannot be copied, because the constructor takes its types. */
    ARGUMENT,
    /** Only its name, because it is no part of the release. */
    OTHER;

    boolean isCopied() {
      return this == MACHINE || this == COPY;
    }
  }

  /**
   * One jar of the deployed class path.
   *
   * @param hash empty unless the jar is pinned
   * @param anchor the path of one of its files, or empty
   */
  record Entry(Role role, String name, String hash, String anchor) {}

  /** The version after that of its own previous release; 1 if it had none. */
  final int firstVersion;

  final int version;
  final ReleaseId id;

  /** The paths of its machines' class files. For a file of preview 14, those of all its classes. */
  final List<String> machines;

  /** In the order of the class path. */
  final List<Entry> entries;

  private final byte[] bytes;

  private ReleaseFile(byte[] bytes) throws IOException {
    this.bytes = bytes;
    NavigableMap<String, byte[]> files = Zips.read(new ByteArrayInputStream(bytes));
    byte[] header = files.remove(FirstFormat.HEADER);
    if (header != null) {
      Matcher parts = FirstFormat.HEADER_TEXT.matcher(new String(header, UTF_8));
      // A zip that is cut off between two files reads without an error.
      if (!parts.matches() || Integer.parseInt(parts.group(3)) != files.size()) {
        throw new IOException("files are missing");
      }
      firstVersion = Integer.parseInt(parts.group(1));
      version = Integer.parseInt(parts.group(2));
      id = ReleaseId.parse(FirstFormat.hashOf(files));
      machines = FirstFormat.asOneJar(files).keySet().stream().filter(Jar::isClass).toList();
      entries = List.of(new Entry(Role.MACHINE, "release", "", ""));
      return;
    }
    List<String> lines = new String(files.getOrDefault(INDEX, new byte[0]), UTF_8).lines().toList();
    if (lines.size() < 6 || !lines.get(0).equals(FORMAT)) {
      throw new IOException("it has no index of this format");
    }
    firstVersion = Integer.parseInt(lines.get(1));
    version = Integer.parseInt(lines.get(2));
    id = ReleaseId.parse(lines.get(3));
    machines = List.of(lines.get(4).split("\t", -1));
    entries =
        lines.subList(5, lines.size()).stream()
            .map(line -> line.split("\t", 4))
            .map(parts -> new Entry(Role.valueOf(parts[0]), parts[1], parts[2], parts[3]))
            .toList();
  }

  /** {@link DeployedBuild#keep} without the admin tool: {@code VERSION CLASS_PATH [FOLDER]}. */
  public static void main(String[] arguments) throws IOException {
    Path target = Path.of(arguments.length > 2 ? arguments[2] : "src/main/resources", NAME);
    try (DeployedBuild build = DeployedBuild.open(arguments[1], "")) {
      System.out.println(build.keep(Integer.parseInt(arguments[0]), List.of(), target).hash());
    }
  }

  static ReleaseFile read(byte[] bytes) throws WrongBuildException {
    try {
      return new ReleaseFile(bytes);
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new WrongBuildException(
          NAME
              + " is corrupt; exclude it from resource filtering and from Git's conversion of line endings, or run 'balsa-admin keep-release' again",
          e);
    }
  }

  /**
   * The kept release of the machines with these class files; null if they have none. The class path
   * may also have the file of another service, whose API this one uses.
   */
  static @Nullable ReleaseFile find(ClassPath classPath, Jar own, List<String> machines)
      throws IOException {
    if (own.has(NAME)) {
      return read(own.read(NAME));
    }
    for (Jar jar : classPath.having(NAME)) {
      ReleaseFile file = read(jar.read(NAME));
      if (machines.stream().anyMatch(file.machines::contains)) {
        return file;
      }
    }
    return null;
  }

  /** Copies and pins the jars of a release, which runs these application versions. */
  static ReleaseFile of(Reach release, JarChoice choice, int firstVersion, int version)
      throws IOException {
    List<String> lines =
        new ArrayList<>(
            List.of(
                FORMAT,
                Integer.toString(firstVersion),
                Integer.toString(version),
                JarHash.idOf(release).toString(),
                String.join("\t", release.machines)));
    NavigableMap<String, byte[]> files = new TreeMap<>();
    long left = Zips.MAX_BYTES - (1 << 20); // the rest is for the index
    for (Jar jar : release.classPath.jars) {
      Role role = choice.roleOf(jar);
      boolean isPinned = role != Role.OTHER && !role.isCopied();
      String anchor = role == Role.OTHER ? "" : release.jars.getOrDefault(jar, Reach.anchorOf(jar));
      String hash = isPinned ? JarHash.of(jar, release) : "";
      lines.add(String.join("\t", role.name(), jar.name, hash, anchor));
      if (role.isCopied()) {
        byte[] copy = jar.copy();
        left -= copy.length;
        if (left < 0) {
          throw new IllegalArgumentException(
              "a kept release may have %s MiB, but has more with %s; move large files into a library"
                  .formatted(Zips.MAX_BYTES >> 20, jar));
        }
        files.put(files.size() + ".jar", copy);
      }
    }
    files.put(INDEX, (String.join("\n", lines) + "\n").getBytes(UTF_8));
    return new ReleaseFile(Zips.write(files));
  }

  boolean isFirstFormat() {
    return id.jars().isEmpty();
  }

  /** The jars of the entries that are copied, in their order. */
  List<byte[]> copies() throws IOException {
    NavigableMap<String, byte[]> files = Zips.read(new ByteArrayInputStream(bytes));
    if (files.remove(FirstFormat.HEADER) != null) {
      return List.of(Zips.write(FirstFormat.asOneJar(files)));
    }
    List<byte[]> copies = new ArrayList<>();
    for (int i = 0; i < files.size() - 1; i++) {
      copies.add(Objects.requireNonNull(files.get(i + ".jar")));
    }
    return List.copyOf(copies);
  }

  /** Replaces the target atomically, and leaves it unchanged after a failure. */
  void writeTo(Path target) throws IOException {
    replace(target, bytes);
  }

  static void replace(Path target, byte[] content) throws IOException {
    Path unfinished = target.resolveSibling(target.getFileName() + ".new");
    try {
      Files.write(unfinished, content);
      Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }
}
