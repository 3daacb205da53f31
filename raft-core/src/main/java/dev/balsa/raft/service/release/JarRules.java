// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * What a team has declared in {@link ReleaseId#RULES}. Immutable.
 *
 * @param same the artifacts whose updates compute the same
 * @param included the artifacts that belong to the release, although no code names them
 */
@NullMarked
record JarRules(List<String> same, List<String> included) {
  private static final Pattern LINE = Pattern.compile("(same|include)\\s+([^\\s*:=/']+\\*?)");

  /** Reads the file of the machine's jar. The file of a library is that of another service. */
  static JarRules of(ClassPath classPath, Jar own) throws IOException {
    List<String> same = new ArrayList<>();
    List<String> included = new ArrayList<>();
    for (Jar jar : classPath.having(ReleaseId.RULES)) {
      // Gradle keeps resources in a folder of their own.
      if (!jar.equals(own) && !(own.isFolder() && jar.isFolder())) {
        continue;
      }
      String text = new String(jar.read(ReleaseId.RULES), UTF_8).replace("\uFEFF", "");
      for (String line : text.replaceAll("#.*", "").lines().map(String::strip).toList()) {
        Matcher words = LINE.matcher(line);
        if (words.matches()) {
          (words.group(1).equals("same") ? same : included).add(Jar.artifactOf(words.group(2)));
        } else if (!line.isEmpty()) {
          throw new WrongBuildException(
              "%s has the line \"%s\"; each line must be 'same NAME' or 'include NAME' in UTF-8, where NAME is that of a jar without its version, such as jackson-core"
                  .formatted(ReleaseId.RULES, line.replaceAll("\\p{Cc}", "?")));
        }
      }
    }
    return new JarRules(List.copyOf(same), List.copyOf(included));
  }
}
