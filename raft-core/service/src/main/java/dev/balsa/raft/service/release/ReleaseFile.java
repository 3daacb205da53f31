// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The resource that holds the previous release. docs/6-internals/checkpoints.md has its format.
 * Immutable.
 */
@NullMarked
public final class ReleaseFile {
  /** Not .jar or .zip, which many projects make Git ignore. */
  public static final String NAME = "previous.release";

  /** The files of the team's other jars. They are in META-INF, and so are not hashed. */
  static final String MODULES = "META-INF/balsa-modules/";

  private static final String HEADER = "META-INF/balsa-kept-release.txt";
  private static final Pattern HEADER_TEXT =
      Pattern.compile("versions ([1-9]\\d{0,8}) to ([1-9]\\d{0,8})\nfiles (\\d{1,9})\n");

  final ReleaseContent content;

  /** The version after that of its own previous release; 1 if it had none. */
  final int firstVersion;

  final int version;

  /**
   * What {@link #keep} has written.
   *
   * @param isCarried whether it is the release that the jar carries, and not the jar's own
   * @param modules the names of the team's other jars that were kept with it
   */
  public record Kept(String hash, boolean isCarried, List<String> modules) {}

  private ReleaseFile(ReleaseContent content, int firstVersion, int version) {
    this.content = content;
    this.firstVersion = firstVersion;
    this.version = version;
  }

  /** {@link #keep} for scripts without the admin tool: {@code VERSION JAR [FOLDER]}. */
  public static void main(String[] arguments) throws IOException {
    Path target = Path.of(arguments.length > 2 ? arguments[2] : "src/main/resources", NAME);
    System.out.println(keep(Integer.parseInt(arguments[0]), Path.of(arguments[1]), target).hash());
  }

  static ReleaseFile read(InputStream in) throws IOException {
    String remedy =
        NAME
            + " is corrupt; exclude it from resource filtering and from Git's conversion of line endings, or run 'balsa-admin keep-release' again";
    ReleaseContent content;
    try {
      content = ReleaseContent.of(in);
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException(remedy, e);
    }
    byte[] header = content.files.remove(HEADER);
    Matcher parts = HEADER_TEXT.matcher(header == null ? "" : new String(header, UTF_8));
    // A zip that is cut off between two files reads without an error.
    if (!parts.matches() || Integer.parseInt(parts.group(3)) != content.files.size()) {
      throw new IOException(remedy);
    }
    return new ReleaseFile(
        content, Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)));
  }

  /**
   * Stores the release that a deployed jar runs at this application version. That is the one that
   * it carries, if the group has not been raised to the jar's own.
   *
   * @param target replaced atomically; unchanged after a failure
   * @throws IllegalArgumentException if the jar has no machine, or no code for this version
   */
  public static Kept keep(int version, Path jar, Path target) throws IOException {
    if (version < 1 || version > 999_999_999) {
      throw new IllegalArgumentException(
          "the version must be from 1 to 999999999, but is %s; 'balsa-admin groups' shows it"
              .formatted(version));
    }
    DeployedJar deployed = new DeployedJar(jar);
    ReleaseFile previous = deployed.carried;
    if (previous != null && version < previous.version) {
      throw new IllegalArgumentException(
          "%s carries the release of version %s, and so has no code for version %s; pass the jar that is deployed, and the version that 'balsa-admin groups' shows"
              .formatted(jar, previous.version, version));
    }
    if (previous != null && version == previous.version) {
      previous.writeTo(target);
      return new Kept(previous.content.hash(), true, List.of());
    }
    deployed.requireModules();
    new ReleaseFile(deployed.content, previous == null ? 1 : previous.version + 1, version)
        .writeTo(target);
    return new Kept(deployed.content.hash(), false, List.copyOf(deployed.modules));
  }

  private void writeTo(Path target) throws IOException {
    String header =
        "versions " + firstVersion + " to " + version + "\nfiles " + content.files.size() + "\n";
    content.put(HEADER, header.getBytes(UTF_8));
    Path unfinished = target.resolveSibling(target.getFileName() + ".new");
    try {
      Files.write(unfinished, content.toZip());
      Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }
}
