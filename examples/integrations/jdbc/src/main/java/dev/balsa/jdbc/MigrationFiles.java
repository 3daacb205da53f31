// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Migration;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The schema and migrations of a {@link JdbcMachine}, from a class path folder of files that are
 * named as for Flyway. {@code V1__tables.sql} is the schema, and {@code V2__add_login.sql} the
 * migration to application version 2.
 *
 * <p>Versions are whole numbers from 1, and may have gaps. Subfolders are included, and so is the
 * same folder in other jars. Files are UTF-8, or UTF-16 with a byte order mark, and have at most 16
 * MiB. Line endings, a byte order mark and the letter case of {@code .sql} make no difference.
 *
 * <p>Flyway's placeholders are not replaced, and its Java and script migrations do not run. Loading
 * logs a warning for each. A new service with such a migration is refused, and so is a raise past
 * it, unless a SQL file has the same version. All other files are ignored.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
public final class MigrationFiles {
  private static final Logger LOG = LoggerFactory.getLogger(MigrationFiles.class);
  private static final Pattern NAME = Pattern.compile("V0*([1-9]\\d{0,9})(__.*)?\\.(?i:sql)");

  /** The groups are the whole part of the version and the rest. A nested class does not match. */
  private static final Pattern PROGRAM =
      Pattern.compile(
          "(?:R(?=__)|V(\\d+)((?:[._]\\d+)*))(?:__[^$\\p{Cc}]*)?\\.(?:class|java|kt|sh|bash|py|ps1|bat|cmd)");

  private static final int MAX_NAMED_PLACEHOLDERS = 20;
  private static final int MAX_FILE_BYTES = 16 << 20;

  private record Script(String name, String text) {}

  private final NavigableMap<Integer, Script> scripts = new TreeMap<>();

  /** The Java and script migrations, by the first version that needs each. */
  private final Map<Integer, String> unsupported = new TreeMap<>();

  private final Set<String> otherFiles = new TreeSet<>();

  private MigrationFiles() {}

  /**
   * Reads the files, from directories, jars or a Spring Boot jar.
   *
   * @param owner a class of the application, whose class loader finds the folder
   * @param folder from the root of the class path, such as {@code db/migration}
   * @throws IllegalArgumentException if the folder has no SQL file, two files have one version, or
   *     a file is not valid text or has another name that ends in {@code .sql}. That includes
   *     dotted versions and Flyway's repeatable, undo and baseline files
   * @throws UncheckedIOException if a file cannot be read
   */
  public static MigrationFiles load(Class<?> owner, String folder) {
    String path = folder.replaceAll("^(classpath:)?/*|/+$", "");
    MigrationFiles files = new MigrationFiles();
    try {
      for (URL root : Collections.list(owner.getClassLoader().getResources(path + "/"))) {
        if (root.getProtocol().equals("file")) {
          files.addDirectory(Path.of(root.toURI()));
        } else if (root.openConnection() instanceof JarURLConnection jar) {
          files.addJar(jar);
        } else {
          throw new IOException(root + " is in neither a directory nor a jar");
        }
      }
    } catch (IOException | URISyntaxException e) {
      throw new UncheckedIOException(
          "cannot read the migrations in " + folder + ": " + e, new IOException(e));
    }
    // A machine that started without its migrations would found a group on the wrong schema.
    if (files.scripts.isEmpty()) {
      throw new IllegalArgumentException(
          "the class path has no SQL file in the folder \"%s\"; check the name, and that the jar has the files and an entry for the folder"
              .formatted(folder));
    }
    files.scripts.values().forEach(MigrationFiles::warnOfPlaceholders);
    files.otherFiles.forEach(files::checkOtherFile);
    return files;
  }

  /** Version 1, for the machine's constructor; empty if no file has that version. */
  public String[] schema() {
    return scripts.headMap(2).values().stream().map(Script::text).toArray(String[]::new);
  }

  /** The versions from 2 on, in order, for {@code Versioned.migrations}. */
  public List<Migration> migrations() {
    return scripts.tailMap(2).entrySet().stream()
        .map(
            script ->
                Migration.sql(script.getKey(), script.getValue().text)
                    .withSource(new Migration.Source(script.getValue().name, unsupported)))
        .toList();
  }

  /** The highest version of a file, for {@code Versioned.supportedVersion}. */
  public int latestVersion() {
    return scripts.lastKey();
  }

  private void addDirectory(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
      for (Path file : paths.filter(path -> !Files.isDirectory(path)).sorted().toList()) {
        if (isSql(file.toString())) {
          add(String.valueOf(file.getFileName()), Files.newInputStream(file));
        } else {
          otherFiles.add(String.valueOf(file.getFileName()));
        }
      }
    }
  }

  private void addJar(JarURLConnection connection) throws IOException {
    connection.setUseCaches(false); // closing a shared JarFile would break its other readers
    try (JarFile jar = connection.getJarFile()) {
      String prefix = connection.getEntryName();
      for (JarEntry entry : Collections.list(jar.entries())) {
        String name = entry.getName();
        String file = name.substring(name.lastIndexOf('/') + 1);
        if (name.startsWith(prefix) && isSql(name)) {
          add(file, jar.getInputStream(entry));
        } else if (name.startsWith(prefix)) {
          otherFiles.add(file);
        }
      }
    }
  }

  private static void warnOfPlaceholders(Script script) {
    List<String> found =
        SchemaMistakes.PLACEHOLDER
            .matcher(script.text)
            .results()
            .map(MatchResult::group)
            .distinct()
            .limit(MAX_NAMED_PLACEHOLDERS)
            .toList();
    if (!found.isEmpty()) {
      LOG.warn(
          "the migration file {} has the placeholders {}, which Balsa does not replace; write their values into the file, or correct the rows in a new migration if it has run",
          script.name,
          found);
    }
  }

  private void checkOtherFile(String name) {
    Matcher parts = PROGRAM.matcher(name);
    if (!parts.matches()) {
      return;
    }
    if (parts.group(1) != null) {
      int whole =
          new BigInteger(parts.group(1)).min(BigInteger.valueOf(Integer.MAX_VALUE - 1)).intValue();
      boolean isWhole = parts.group(2).matches("[._0]*");
      if (isWhole && scripts.containsKey(whole)) {
        return; // it has been rewritten in SQL
      }
      unsupported.putIfAbsent(isWhole ? whole : whole + 1, name);
    }
    LOG.warn(
        "the migration {} is not SQL, so Balsa does not run it; replace it with a .sql file, which needs a new version if a group is already past it",
        name);
  }

  private static boolean isSql(String name) {
    return name.toLowerCase(Locale.ROOT).endsWith(".sql");
  }

  private void add(String name, InputStream content) throws IOException {
    try (content) {
      int version = versionOf(name);
      Script script = new Script(name, decode(name, content.readNBytes(MAX_FILE_BYTES + 1)));
      Script other = scripts.put(version, script);
      // A class path can have the same file twice, as in a directory and in the jar built from it.
      if (other != null && !other.equals(script)) {
        throw new IllegalArgumentException(
            "the migration files %s and %s both have version %s; give the newer one a higher version, or delete a stale copy"
                .formatted(other.name, name, version));
      }
    }
  }

  private static int versionOf(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches() || Long.parseLong(parts.group(1)) > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "the migration file %s must be named like V2__add_login.sql, with a whole number from 1 to %s and two underscores; rename it, or move it out of the folder. Repeatable (R), undo (U) and baseline (B) files are not supported"
              .formatted(name, Integer.MAX_VALUE));
    }
    return Integer.parseInt(parts.group(1));
  }

  /** Members compare the text, and their checkouts can have different line endings. */
  private static String decode(String name, byte[] bytes) {
    if (bytes.length > MAX_FILE_BYTES) {
      throw new IllegalArgumentException(
          "the migration file %s has more than %s bytes; load that data with commands"
              .formatted(name, MAX_FILE_BYTES));
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    char first = bytes.length < 2 ? 0 : buffer.getChar(0);
    Charset charset =
        first == 0xFEFF || first == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    try {
      String text = charset.newDecoder().decode(buffer).toString();
      // SQLite would silently stop reading at a NUL.
      if (text.indexOf(0) >= 0) {
        throw new CharacterCodingException();
      }
      return text.replaceFirst("^\uFEFF", "").replaceAll("\r\n?", "\n");
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(
          "the migration file %s is not valid %s text; save it as UTF-8".formatted(name, charset),
          e);
    }
  }
}
