// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.balsa.raft.digest.Sha256;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Identifies a release by the hashes of its jars. Members store its {@link #toString text}.
 * Immutable.
 *
 * @param jarHash the hash of the machine's jar alone, as preview 14 computes it; empty if the
 *     machine is in no jar
 * @param jars empty if preview 14 has made this id
 * @param same the artifacts whose updates compute the same, as the team has declared. A name that
 *     ends in {@code *} is a prefix
 */
@NullMarked
public record ReleaseId(String jarHash, List<Artifact> jars, List<String> same) {
  /** The resource in which a team declares what Balsa cannot find out about its libraries. */
  public static final String RULES = "META-INF/balsa-jars.txt";

  /** The name of the machine's own jar, whose file can have any name. */
  public static final String OWN = "(machine)";

  /** The name of the entry that hashes the order of jars that have the same file. */
  public static final String ORDER = "class-path-order";

  /** In place of a hash, for a class folder. */
  public static final String FOLDER = "folder";

  /** Fits every other id. */
  public static final ReleaseId UNKNOWN = new ReleaseId("", List.of(), List.of());

  private static final String SAME = "same:";

  /** One jar, by the name of its artifact, which has no version and no space. */
  public record Artifact(String name, String hash) {}

  /** Reads what {@link #toString} has written, or a hash of preview 14. */
  public static ReleaseId parse(String text) {
    List<String> words = List.of(text.split(" ", -1));
    List<Artifact> jars = new ArrayList<>();
    List<String> same = new ArrayList<>();
    for (String word : words.subList(1, words.size())) {
      int end = word.lastIndexOf('=');
      if (word.startsWith(SAME)) {
        same.add(word.substring(SAME.length()));
      } else if (end > 0) {
        jars.add(new Artifact(word.substring(0, end), word.substring(end + 1)));
      }
    }
    return new ReleaseId(words.get(0), List.copyOf(jars), List.copyOf(same));
  }

  /** 16 hexadecimal digits. They guard against mistakes, and not against an attacker. */
  public static String hashOf(CharSequence text) {
    byte[] digest = Sha256.newDigest().digest(text.toString().getBytes(UTF_8));
    return HexFormat.of().formatHex(digest, 0, Long.BYTES);
  }

  /** Whether a list of names and prefixes has this artifact. */
  public static boolean matches(List<String> patterns, String name) {
    return patterns.stream()
        .anyMatch(
            each ->
                each.endsWith("*")
                    ? name.startsWith(each.substring(0, each.length() - 1))
                    : name.equals(each));
  }

  /** Whether a part of the release is in a class folder, which cannot be kept or hashed. */
  public boolean hasFolder() {
    return jars.stream().anyMatch(jar -> jar.hash.equals(FOLDER));
  }

  private boolean hasAllHashes() {
    return !jars.isEmpty() && !hasFolder();
  }

  /** What operators see and accept. An update of a jar in {@link #same} does not change it. */
  public String hash() {
    if (!hasAllHashes()) {
      return jarHash;
    }
    Stream<String> hashes = jars.stream().filter(jar -> !isSame(jar.name)).map(Artifact::hash);
    return hashOf(hashes.sorted().distinct().collect(joining(" ")));
  }

  /** Whether the team has declared that the updates of this artifact compute the same. */
  public boolean isSame(String name) {
    return !name.equals(OWN) && matches(same, name);
  }

  /**
   * The artifacts that may make the two releases compute different results. A declaration on either
   * side counts, so that the build that adds it can be deployed and rolled back.
   */
  public List<String> differences(ReleaseId other) {
    if (!hasAllHashes() || !other.hasAllHashes()) {
      boolean fits = jarHash.isEmpty() || other.jarHash.isEmpty() || jarHash.equals(other.jarHash);
      return fits ? List.of() : List.of(OWN);
    }
    return Stream.concat(missingIn(other), other.missingIn(this))
        .filter(name -> !isSame(name) && !other.isSame(name))
        .sorted()
        .distinct()
        .toList();
  }

  public boolean fits(ReleaseId other) {
    return differences(other).isEmpty();
  }

  /** By hash, because a jar's file may have been renamed. */
  private Stream<String> missingIn(ReleaseId other) {
    return jars.stream()
        .filter(jar -> other.jars.stream().noneMatch(each -> each.hash.equals(jar.hash)))
        .map(Artifact::name);
  }

  /** Names the {@link #differences}, as in "the builds differ in ...". */
  public String describeDifferences(ReleaseId other) {
    return String.join(", ", differences(other)).replace(OWN, "the machine's jar");
  }

  /** A sentence with a space before it, if a declaration can make the two fit; otherwise empty. */
  public String adviceOnLibraries(ReleaseId other) {
    List<String> names = differences(other);
    return names.contains(OWN) ? "" : " " + adviceToDeclare(names);
  }

  /** A sentence with the lines that declare these artifacts' updates to compute the same. */
  public static String adviceToDeclare(List<String> names) {
    return "If the updates of a library never change what your commands compute, add its line to the resource %s of the machine's module: %s."
        .formatted(RULES, names.stream().map(name -> "'same " + name + "'").collect(joining(", ")));
  }

  /** One line. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(jarHash);
    jars.forEach(jar -> text.append(' ').append(jar.name).append('=').append(jar.hash));
    same.forEach(name -> text.append(' ').append(SAME).append(name));
    return text.toString();
  }
}
