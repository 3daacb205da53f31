// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.ReturnTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Freezes the deployed release as a copy, which runs all commands and timers until the version is
 * raised. "Source copies" in Balsa's manual shows how to use it. It is one file, so that {@code
 * java} runs it without a build.
 *
 * <p>Each command plans all its changes before it writes any, so a refusal changes nothing.
 */
final class Releases {
  private static final String USAGE =
      """
      run one of these commands in the project's folder, with a version from 1:
        freeze VERSION   copies the deployed release, which supports that version
        delete VERSION   deletes the oldest copy, once no cluster, log or backup has its version
        accept VERSION   records a deliberate correction of that copy""";

  /** Marks a package as a copy, and lists the checksum of each of the copy's files. */
  private static final String CHECKSUMS = "frozen.sha256";

  private static final String OLDEST_VERSION = "OLDEST_DEPLOYED_VERSION";
  private static final Pattern BASE_CLASS =
      Pattern.compile("([\\w.]+\\.)?(Jdbc|Rocks|TypedDurableState)Machine<.*");
  private static final Pattern SQL_FILE = Pattern.compile("V(\\d+)(__.*)?\\.(?i:sql)");

  private final Path project;
  private final Path java;
  private final Path resources;

  /** The folder of each copy's package, by version. */
  private final NavigableMap<Integer, Path> copies = new TreeMap<>();

  private final Map<Path, byte[]> writes = new LinkedHashMap<>();
  private final List<String> report = new ArrayList<>();

  Releases(Path project) throws IOException {
    this.project = project.toAbsolutePath().normalize();
    java = this.project.resolve("src/main/java");
    resources = this.project.resolve("src/main/resources");
    for (Path file : files(java)) {
      String folder = file.getParent().getFileName().toString();
      if (file.endsWith(CHECKSUMS) && folder.matches("v\\d{1,9}")) {
        copies.put(Integer.parseInt(folder.substring(1)), file.getParent());
      }
    }
  }

  public static void main(String[] args) throws IOException {
    try {
      new Releases(Path.of("")).run(args).forEach(System.out::println);
    } catch (Refusal e) {
      System.err.println("Nothing was changed: " + e.getMessage());
      System.exit(1);
    }
  }

  /** Runs one command, and returns the lines to print. */
  List<String> run(String... args) throws IOException {
    require(args.length == 2 && args[1].matches("[1-9]\\d{0,8}"), USAGE);
    require(Files.isDirectory(java), "%s does not exist; run this in the project's folder", java);
    int version = Integer.parseInt(args[1]);
    switch (args[0]) {
      case "freeze" -> freeze(version);
      case "delete" -> delete(version);
      case "accept" -> accept(version);
      default -> throw new Refusal(USAGE);
    }
    return report;
  }

  /** Throws a refusal that names each file of a copy that was edited, added or removed. */
  void requireUnchangedCopies() throws IOException {
    for (var copy : copies.entrySet()) {
      List<String> recorded = Files.readAllLines(copy.getValue().resolve(CHECKSUMS));
      List<String> actual = checksums(copy.getValue());
      Set<String> changed = new TreeSet<>();
      Stream.concat(recorded.stream(), actual.stream())
          .filter(line -> !recorded.contains(line) || !actual.contains(line))
          .forEach(line -> changed.add(line.replaceFirst("^\\S* +", "")));
      require(
          changed.isEmpty(),
          "the copy of version %s must stay as it was deployed, but differs in %s; restore it from"
              + " version control. After a deliberate correction, run Releases.java with 'accept %1$s'",
          copy.getKey(),
          changed);
    }
  }

  private void freeze(int version) throws IOException {
    require(
        !copies.containsKey(version),
        "version %s is already frozen; edit the code, and freeze the next version once it is deployed",
        version);
    requireUnchangedCopies();
    List<Source> sources = parse(withoutCopies(java));
    Machine machine = Machine.in(sources);
    Path home = machine.source.path.getParent();
    Path copy = home.resolve("v" + version);
    for (Path folder : foldersOf(copy)) {
      require(files(folder).isEmpty(), "%s is needed for the copy; rename it", nameOf(folder));
    }
    List<Source> frozen = sources.stream().filter(source -> source.path.startsWith(home)).toList();
    int supported = machine.supportedVersion(copySqlFiles(frozen, copy));
    require(
        supported == version,
        "this code supports version %s, not %s; freeze the code that is deployed, before you edit it"
            + " or add a SQL file",
        supported,
        version);

    machine.makePublic();
    copySources(frozen, sources, home, copy);
    for (Path file : withoutCopies(resourcesOf(home))) {
      Path target = resourcesOf(copy).resolve(resourcesOf(home).relativize(file));
      writes.put(target, Files.readAllBytes(file));
    }
    String copyClass = packageOf(copy) + "." + machine.type.getSimpleName();
    String line = "runUntil(%s, new %s(%s))".formatted(version + 1, copyClass, machine.arguments());
    // The edits so far were for the copy, so parse the original again.
    planLine(Machine.in(List.of(new Source(machine.source.path))), line);
    addCopyToSimulation(copy, copyClass, machine.hasDefaultConstructor());
    write();
    writeChecksums(copy);
    report.add(0, "Froze version %s as the package %s.".formatted(version, packageOf(copy)));
    report.add(
        "The code now supports version %s. Mark new records and components with @Since(%1$s), and put"
                .formatted(version + 1)
            + " changes of the schema into V%s__NAME.sql.".formatted(version + 1));
  }

  /** Points the sources at the copied files, and returns the highest version among those. */
  private int copySqlFiles(List<Source> frozen, Path copy) throws IOException {
    Path target = sqlFolderOf(copy);
    Set<Path> folders = new HashSet<>();
    for (Source source : frozen) {
      for (var load : source.calls("(.*\\.)?MigrationFiles\\.load")) {
        Tree name = load.getArguments().get(load.getArguments().size() - 1);
        require(
            name.getKind() == Tree.Kind.STRING_LITERAL,
            "'%s' must name its folder with a string literal",
            load);
        String folder = ((LiteralTree) name).getValue().toString();
        folders.add(resources.resolve(folder.replaceFirst("^(classpath:)?/*", "")));
        source.replace(name, "\"db/" + target.getFileName() + "\"");
      }
      require(
          !source.unit.getImports().toString().matches("(?s).*MigrationFiles\\.(load|\\*).*"),
          "%s must call MigrationFiles.load without a static import",
          nameOf(source.path));
    }
    require(folders.size() <= 1, "SQL files are loaded from %s; keep them in one folder", folders);
    int latest = 1;
    for (Path folder : folders) {
      require(
          !files(folder).isEmpty() && !target.startsWith(folder),
          "%s has no files, or would contain its own copy; keep the SQL files in db/migration",
          nameOf(folder));
      for (Path file : files(folder)) {
        writes.put(target.resolve(folder.relativize(file)), Files.readAllBytes(file));
        Matcher name = SQL_FILE.matcher(file.getFileName().toString());
        if (name.matches()) {
          latest = Math.max(latest, new BigInteger(name.group(1)).intValue());
        }
      }
    }
    return latest;
  }

  /** Renames only the copied packages and classes. A string could reach a row, so it stays. */
  private void copySources(List<Source> frozen, List<Source> all, Path home, Path copy) {
    Set<String> copied = new HashSet<>();
    Set<String> shared = new HashSet<>();
    all.forEach(source -> (frozen.contains(source) ? copied : shared).addAll(source.exports()));
    Set<String> usedShared = new TreeSet<>();
    int homeLength = packageOf(home).length();
    for (Source source : frozen) {
      Tree declared = source.unit.getPackageName();
      require(
          packageOf(source.path.getParent()).equals(String.valueOf(declared)),
          "%s is not in the folder of its package; move it",
          nameOf(source.path));
      List<Tree> names = new ArrayList<>(List.of(declared));
      for (Tree name : source.find(source.unit, MemberSelectTree.class)) {
        if (copied.contains(name.toString())) {
          names.add(name);
        } else if (shared.contains(name.toString())) {
          usedShared.add(name.toString());
        }
      }
      for (Tree name : names) {
        source.replace(name, packageOf(copy) + name.toString().substring(homeLength));
      }
      source.replace(
          0, 0, "// A frozen copy of a deployed release. Do not edit it." + source.eol());
      writes.put(copy.resolve(home.relativize(source.path)), source.edited());
    }
    if (!usedShared.isEmpty()) {
      report.add("NOT FROZEN, because outside the package: " + String.join(", ", usedShared));
    }
  }

  private void planLine(Machine machine, String line) {
    Source source = machine.source;
    machine
        .line()
        .ifPresentOrElse(
            old -> source.replace(old, line),
            () -> source.addLineAfter(machine.superStatement(), line + ";"));
    writes.put(source.path, source.edited());
    report.add("%s now calls %s.".formatted(nameOf(source.path), line));
  }

  private void addCopyToSimulation(Path copy, String copyClass, boolean hasDefaultConstructor)
      throws IOException {
    String line = ".upgradeFrom(" + copyClass + "::new)";
    String earlier = Pattern.quote(packageOf(copy.getParent())) + "\\.v\\d+\\.";
    boolean isAdded = false;
    for (Source test : parse(files(project.resolve("src/test/java")))) {
      var upgrades = test.calls(".*\\.upgradeFrom");
      for (Tree argument : upgrades.stream().flatMap(c -> c.getArguments().stream()).toList()) {
        String text = test.textOf(argument);
        String renamed = text.replaceAll(earlier, Matcher.quoteReplacement(packageOf(copy) + "."));
        if (!renamed.equals(text)) {
          test.replace(argument, renamed);
        }
      }
      for (var call : test.calls(".*\\.fromVersion")) {
        boolean isGenerated = call.getArguments().toString().equals(OLDEST_VERSION);
        if (isGenerated && upgrades.isEmpty() && hasDefaultConstructor) {
          test.addLineAfter(call, line);
        }
      }
      isAdded |= planEdits(test, "%s now upgrades from the copy.");
    }
    if (!isAdded) {
      report.add("TO DO: let your simulation upgrade from the copy, as with " + line);
    }
  }

  private void delete(int version) throws IOException {
    Path copy = copyOf(version);
    require(
        version == copies.firstKey(),
        "the copy of version %s is older; delete that first",
        copies.firstKey());
    // Otherwise this could delete edits, or record them in the next copy's checksums.
    requireUnchangedCopies();
    Optional<Path> next = Optional.ofNullable(copies.higherEntry(version)).map(Map.Entry::getValue);
    Machine owner = Machine.in(parse(next.isPresent() ? files(next.get()) : withoutCopies(java)));
    require(
        owner.lineVersion() == version + 1,
        "%s lacks the line runUntil(%s, ...); restore it",
        nameOf(owner.source.path),
        version + 1);
    planLine(owner, "runsFrom(" + (version + 1) + ")");
    removeCopyFromSimulation(copy, version + 1);
    requireUnused(copy);
    for (Path folder : foldersOf(copy)) {
      requireWritable(folder);
    }
    write();
    if (next.isPresent()) {
      writeChecksums(next.get());
    }
    for (Path folder : foldersOf(copy).stream().filter(Files::exists).toList()) {
      try (Stream<Path> paths = Files.walk(folder)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          boolean isUnchecked =
              path.getFileName().toString().startsWith(".") && Files.isRegularFile(path);
          if (isUnchecked) {
            report.add("Kept " + nameOf(path) + ", which is not part of the copy.");
          } else {
            deleteUnlessFilled(path);
          }
        }
      }
    }
    report.add(0, "Deleted the copy of version " + version + ".");
  }

  private static void deleteUnlessFilled(Path path) throws IOException {
    try {
      Files.delete(path);
    } catch (DirectoryNotEmptyException e) {
      // It holds a file that was kept.
    }
  }

  private void removeCopyFromSimulation(Path copy, int oldest) throws IOException {
    for (Source test : parse(files(project.resolve("src/test/java")))) {
      for (var call : test.calls(".*\\.upgradeFrom")) {
        if (call.getArguments().toString().contains(packageOf(copy) + ".")) {
          Tree receiver = ((MemberSelectTree) call.getMethodSelect()).getExpression();
          test.replace(test.end(receiver), test.end(call), "");
        }
      }
      for (var field : test.find(test.unit, VariableTree.class)) {
        if (field.getName().contentEquals(OLDEST_VERSION)
            && numberOf(field.getInitializer()).filter(old -> old < oldest).isPresent()) {
          test.replace(field.getInitializer(), String.valueOf(oldest));
        }
      }
      planEdits(test, "%s now begins at version " + oldest + ".");
    }
  }

  private void requireUnused(Path copy) throws IOException {
    for (Path file : files(project.resolve("src"))) {
      if (isJava(file) && !file.startsWith(copy)) {
        byte[] content = writes.containsKey(file) ? writes.get(file) : Files.readAllBytes(file);
        Source source = new Source(file, new String(content, UTF_8));
        require(
            source.find(source.unit, MemberSelectTree.class).stream()
                .noneMatch(name -> name.toString().equals(packageOf(copy))),
            "%s still uses %s; remove that use first",
            nameOf(file),
            packageOf(copy));
      }
    }
  }

  private void accept(int version) throws IOException {
    writeChecksums(copyOf(version));
    report.add("Recorded the present files of the copy of version " + version + ".");
  }

  private Path copyOf(int version) {
    require(
        copies.containsKey(version),
        "version %s has no copy; the frozen versions are %s",
        version,
        copies.keySet());
    return copies.get(version);
  }

  private boolean planEdits(Source source, String message) {
    if (source.edits.isEmpty()) {
      return false;
    }
    writes.put(source.path, source.edited());
    report.add(message.formatted(nameOf(source.path)));
    return true;
  }

  private void write() throws IOException {
    writes.keySet().forEach(this::requireWritable);
    for (var write : writes.entrySet()) {
      Files.createDirectories(write.getKey().getParent());
      Files.write(write.getKey(), write.getValue());
    }
  }

  private void requireWritable(Path path) {
    Path existing = path;
    while (!Files.exists(existing)) {
      existing = existing.getParent();
    }
    require(
        Files.isWritable(existing) && (existing.equals(path) || Files.isDirectory(existing)),
        "cannot write to %s; check its type and permissions",
        nameOf(existing));
  }

  private void writeChecksums(Path copy) throws IOException {
    Files.writeString(copy.resolve(CHECKSUMS), String.join("\n", checksums(copy)) + "\n");
  }

  private List<String> checksums(Path copy) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Path folder : foldersOf(copy)) {
      for (Path file : files(folder)) {
        if (!file.endsWith(CHECKSUMS)) {
          // A checkout on another system may change the line endings.
          String content = Files.readString(file, ISO_8859_1).replace("\r\n", "\n");
          lines.add(sha256(content.getBytes(ISO_8859_1)) + "  " + nameOf(file));
        }
      }
    }
    return lines;
  }

  private static String sha256(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private List<Path> foldersOf(Path copy) {
    return List.of(copy, sqlFolderOf(copy), resourcesOf(copy));
  }

  private Path sqlFolderOf(Path copy) {
    return resources.resolve("db").resolve(copy.getFileName());
  }

  /** Where a class of that package finds the resources that it names by a relative path. */
  private Path resourcesOf(Path folder) {
    return resources.resolve(java.relativize(folder));
  }

  private String packageOf(Path folder) {
    return java.relativize(folder).toString().replaceAll("[/\\\\]", ".");
  }

  private String nameOf(Path path) {
    return project.relativize(path).toString().replace('\\', '/');
  }

  private List<Path> withoutCopies(Path folder) throws IOException {
    List<Path> frozen = copies.values().stream().flatMap(copy -> foldersOf(copy).stream()).toList();
    return files(folder).stream().filter(f -> frozen.stream().noneMatch(f::startsWith)).toList();
  }

  /** Leaves out hidden files, which editors and file managers create. */
  private static List<Path> files(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(folder, FileVisitOption.FOLLOW_LINKS)) {
      return paths
          .filter(
              path -> Files.isRegularFile(path) && !path.getFileName().toString().startsWith("."))
          .sorted()
          .toList();
    }
  }

  private static boolean isJava(Path file) {
    return file.toString().endsWith(".java");
  }

  private static List<Source> parse(List<Path> files) throws IOException {
    List<Source> sources = new ArrayList<>();
    for (Path file : files) {
      if (isJava(file)) {
        sources.add(new Source(file));
      }
    }
    return sources;
  }

  private static Optional<Integer> numberOf(Tree tree) {
    return tree instanceof LiteralTree literal && literal.getValue() instanceof Integer number
        ? Optional.of(number)
        : Optional.empty();
  }

  @SuppressWarnings("AnnotateFormatMethod") // the project does not depend on that annotation
  private static void require(boolean condition, String format, Object... values) {
    if (!condition) {
      throw new Refusal(format.formatted(values));
    }
  }

  static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    Refusal(String message) {
      super(message);
    }
  }

  /** The state machine's class, and the constructor that calls its base class. */
  private record Machine(Source source, ClassTree type, MethodTree constructor) {
    static Machine in(List<Source> sources) {
      List<Machine> found = new ArrayList<>();
      for (Source source : sources) {
        for (Tree tree : source.unit.getTypeDecls()) {
          if (tree instanceof ClassTree type
              && BASE_CLASS.matcher(String.valueOf(type.getExtendsClause())).matches()) {
            require(
                source.unit.getPackageName() != null
                    && source.path.endsWith(type.getSimpleName() + ".java")
                    && !type.getModifiers().getFlags().contains(Modifier.ABSTRACT),
                "%s must be in a package and a file of its own, and not abstract",
                type.getSimpleName());
            methods(type, "<init>").stream()
                .filter(method -> method.getBody().toString().matches("(?s)\\{\\s*super\\(.*"))
                .forEach(method -> found.add(new Machine(source, type, method)));
          }
        }
      }
      require(
          found.size() == 1,
          "one class must extend JdbcMachine or RocksMachine, and one of its constructors must begin"
              + " with super(...), but these do: %s; see \"Source copies\" in Balsa's manual"
              + " for how to make the copy by hand",
          found.stream().map(machine -> machine.source.path).toList());
      return found.get(0);
    }

    private static List<MethodTree> methods(ClassTree type, String name) {
      return type.getMembers().stream()
          .filter(member -> member instanceof MethodTree m && m.getName().contentEquals(name))
          .map(MethodTree.class::cast)
          .toList();
    }

    Tree superStatement() {
      return constructor.getBody().getStatements().get(0);
    }

    Optional<MethodInvocationTree> line() {
      var calls = source.calls("(this\\.)?(runUntil|runsFrom)");
      require(
          calls.size() <= 1
              && calls.stream().allMatch(c -> c.toString().matches("(?s)[\\w.]+\\(\\d.*")),
          "%s may call runUntil or runsFrom once, with a number as the version, but has %s",
          type.getSimpleName(),
          calls);
      return calls.stream().findFirst();
    }

    int lineVersion() {
      return line().flatMap(call -> numberOf(call.getArguments().get(0))).orElse(1);
    }

    /** As in Balsa, it is the higher of the line's version and the method's. */
    int supportedVersion(int latestSqlFile) {
      int version = lineVersion();
      for (MethodTree method : methods(type, "supportedVersion")) {
        for (ReturnTree result : source.find(method, ReturnTree.class)) {
          Optional<Integer> number = numberOf(result.getExpression());
          require(
              number.isPresent()
                  || result.toString().matches("return [\\w.]+\\.latestVersion\\(\\);"),
              "supportedVersion() must return a number or latestVersion(), but has '%s'",
              result);
          version = Math.max(version, number.orElse(latestSqlFile));
        }
      }
      return version;
    }

    String arguments() {
      return String.join(
          ", ", constructor.getParameters().stream().map(VariableTree::getName).toList());
    }

    boolean hasDefaultConstructor() {
      return methods(type, "<init>").stream().anyMatch(method -> method.getParameters().isEmpty());
    }

    /** The next release calls the copy's constructors from another package. */
    void makePublic() {
      makePublic(type, type.getModifiers());
      methods(type, "<init>").forEach(method -> makePublic(method, method.getModifiers()));
    }

    private void makePublic(Tree declaration, ModifiersTree modifiers) {
      Set<Modifier> flags = modifiers.getFlags();
      if (flags.contains(Modifier.PRIVATE) || flags.contains(Modifier.PROTECTED)) {
        String text = source.textOf(modifiers);
        source.replace(modifiers, text.replaceAll("\\b(private|protected)\\b", "public"));
      } else if (!flags.contains(Modifier.PUBLIC)) {
        source.replace(source.start(declaration), source.start(declaration), "public ");
      }
    }
  }

  /** A parsed Java file, and edits that leave the rest of its text as it is. */
  private static final class Source {
    private record Edit(int start, int end, String text) {}

    final Path path;
    final CompilationUnitTree unit;
    final List<Edit> edits = new ArrayList<>();
    private final String text;
    private final SourcePositions positions;

    Source(Path path) throws IOException {
      this(path, read(path));
    }

    Source(Path path, String text) throws IOException {
      this.path = path;
      this.text = text;
      var file =
          new SimpleJavaFileObject(path.toUri(), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(boolean ignoreErrors) {
              return text;
            }
          };
      var problems = new DiagnosticCollector<JavaFileObject>();
      var task =
          (JavacTask)
              ToolProvider.getSystemJavaCompiler()
                  .getTask(null, null, problems, List.of("-proc:none"), null, List.of(file));
      unit = task.parse().iterator().next();
      positions = Trees.instance(task).getSourcePositions();
      for (var problem : problems.getDiagnostics()) {
        require(problem.getKind() != Diagnostic.Kind.ERROR, "correct this first: %s", problem);
      }
    }

    private static String read(Path path) throws IOException {
      try {
        return Files.readString(path);
      } catch (CharacterCodingException e) {
        throw new Refusal(path + " is not valid UTF-8; save it in that encoding");
      }
    }

    /** The names by which another file can import this one's classes. */
    List<String> exports() {
      List<String> names = new ArrayList<>(List.of(unit.getPackageName() + ".*"));
      for (Tree tree : unit.getTypeDecls()) {
        if (tree instanceof ClassTree type) {
          names.add(unit.getPackageName() + "." + type.getSimpleName());
        }
      }
      return names;
    }

    <T> List<T> find(Tree root, Class<T> kind) {
      List<T> found = new ArrayList<>();
      new TreeScanner<Void, Void>() {
        @Override
        public Void scan(Tree tree, Void unused) {
          // A record's component appears twice, as a field and as a parameter.
          if (kind.isInstance(tree) && !found.contains(tree)) {
            found.add(kind.cast(tree));
          }
          return super.scan(tree, null);
        }
      }.scan(root, null);
      return found;
    }

    List<MethodInvocationTree> calls(String regex) {
      return find(unit, MethodInvocationTree.class).stream()
          .filter(call -> call.getMethodSelect().toString().matches("(?s)" + regex))
          .toList();
    }

    int start(Tree tree) {
      return (int) positions.getStartPosition(unit, tree);
    }

    int end(Tree tree) {
      return (int) positions.getEndPosition(unit, tree);
    }

    String textOf(Tree tree) {
      return text.substring(start(tree), end(tree));
    }

    String eol() {
      return text.contains("\r\n") ? "\r\n" : "\n";
    }

    void replace(Tree tree, String replacement) {
      replace(start(tree), end(tree), replacement);
    }

    void replace(int start, int end, String replacement) {
      edits.add(new Edit(start, end, replacement));
    }

    /** Indents the line as the statement, or as the last call of a chain. */
    void addLineAfter(Tree tree, String line) {
      int anchor = tree instanceof MethodInvocationTree ? end(tree) : start(tree);
      String indent = text.substring(text.lastIndexOf('\n', anchor - 1) + 1).split("\\S", 2)[0];
      replace(end(tree), end(tree), eol() + indent + line);
    }

    /** Applies the edits from the end, so that the positions of the others stay valid. */
    byte[] edited() {
      StringBuilder result = new StringBuilder(text);
      edits.stream()
          .distinct()
          .sorted(Comparator.comparingInt(Edit::start).thenComparingInt(Edit::end).reversed())
          .forEach(edit -> result.replace(edit.start, edit.end, edit.text));
      return result.toString().getBytes(UTF_8);
    }
  }
}
