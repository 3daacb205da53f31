// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds broken relative links in Markdown files, and broken page paths in sources and scripts. */
final class Links {
  private static final Pattern FENCED_CODE = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern INLINE_CODE = Pattern.compile("`[^`\n]*`");
  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.*?) *$");

  /** The target of an inline link, an image or a link definition, unless it has a URL scheme. */
  private static final Pattern LINK =
      Pattern.compile("(?m)(?:]\\(|^\\[[^]\n]+]: +)(?![a-z]+:)([^)\\s]+)");

  private static final Pattern PAGE_PATH =
      Pattern.compile(
          "\\b(?:(?:examples/kv/)?docs|maelstrom/traceability)/[\\w/-]+\\.md(?:#[\\w-]+)?");

  /** Names of text files: a known extension, or none, as scripts have. */
  private static final Pattern SOURCE =
      Pattern.compile("[^.]+|.*\\.(java|proto|xml|ya?ml|json|sh|txt|options|properties)");

  /** Build output and run data, relative to the root. */
  private static final Pattern IGNORED_DIRECTORY =
      Pattern.compile("(.*/)?(target|balsa-data|\\.cifuzz-corpus)|\\.git|store|counter-\\d.*");

  private Links() {}

  /** Returns "file: target" for each broken reference below {@code root}. */
  static List<String> broken(Path root) throws IOException {
    List<String> broken = new ArrayList<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return IGNORED_DIRECTORY.matcher(name(root, directory)).matches()
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (attributes.isRegularFile()) {
              for (String target : brokenTargets(root, file)) {
                broken.add(name(root, file) + ": " + target);
              }
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return broken;
  }

  private static String name(Path root, Path file) {
    return root.relativize(file).toString().replace('\\', '/');
  }

  private static List<String> brokenTargets(Path root, Path file) throws IOException {
    List<String> broken = new ArrayList<>();
    String name = file.getFileName().toString();
    if (name.endsWith(".md")) {
      Matcher links = LINK.matcher(INLINE_CODE.matcher(prose(file)).replaceAll(""));
      while (links.find()) {
        String target = links.group(1);
        if (!resolves(file.getParent(), target.startsWith("#") ? name + target : target)) {
          broken.add(target);
        }
      }
    } else if (SOURCE.matcher(name).matches()) {
      // Latin-1 accepts any bytes: a file without an extension may be binary.
      Matcher paths = PAGE_PATH.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
      while (paths.find()) {
        if (!resolves(root, paths.group())) {
          broken.add(paths.group());
        }
      }
    }
    return broken;
  }

  static boolean resolves(Path directory, String target) throws IOException {
    String[] pathAndAnchor = target.split("#", 2);
    Path file = directory.resolve(pathAndAnchor[0]);
    boolean hasAnchor = pathAndAnchor.length == 2 && pathAndAnchor[0].endsWith(".md");
    return Files.exists(file) && (!hasAnchor || anchors(file).contains(pathAndAnchor[1]));
  }

  /** The anchors that GitHub derives from a page's headings. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>();
    Matcher headings = HEADING.matcher(prose(page));
    while (headings.find()) {
      String title = headings.group(1).toLowerCase(Locale.ROOT);
      String anchor = title.replaceAll("]\\([^)]*\\)|[^\\p{L}\\p{N} _-]", "").replace(' ', '-');
      String unique = anchor;
      for (int repeat = 1; !anchors.add(unique); repeat++) {
        unique = anchor + "-" + repeat;
      }
    }
    return anchors;
  }

  private static String prose(Path page) throws IOException {
    return FENCED_CODE.matcher(Files.readString(page)).replaceAll("");
  }
}
