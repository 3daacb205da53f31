// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.jar.JarFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a release: the machine's jar, and each jar that its machines reach through classes,
 * provider files, and literals that name a class or resource. The keep and the start both use it.
 *
 * <p>Members store the result. After a change of what it finds, they would refuse their builds.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
final class Reach {
  /**
   * The walk does not enter a library with more classes. Through Hibernate or Spring, it would take
   * seconds, and reach nearly every jar of the application.
   */
  private static final int MAX_ENTERED_CLASSES = 600;

  private static final String SERVICES = "META-INF/services/";
  private static final List<String> BASES =
      List.of("dev/balsa/jdbc/JdbcMachine", "dev/balsa/rocksdb/RocksMachine");

  final ClassPath classPath;
  final Jar own;
  final List<String> machines;
  final JarRules rules;

  /** Each jar, with the first file that was reached in it. That finds it in another build. */
  final Map<Jar, String> jars = new LinkedHashMap<>();

  /** Classes that the code of the machine's jar uses, and the class path lacks. */
  final SortedSet<String> missing = new TreeSet<>();

  /** The files that several jars have, with those jars. */
  final Map<String, List<Jar>> duplicates = new HashMap<>();

  /** The libraries that name a class or resource of the machine's jar. */
  final Set<Jar> readersOfOwn = new HashSet<>();

  final NamedFiles named = new NamedFiles();

  private final String domain;
  private final Set<String> seen = new HashSet<>();
  private final Deque<Map.Entry<String, Jar>> unread = new ArrayDeque<>();
  private final Map<Jar, Boolean> entered = new HashMap<>();

  /** Starts at these class files of {@code own}, of which there is at least one. */
  Reach(ClassPath classPath, Jar own, List<String> machines) throws IOException {
    this.classPath = classPath;
    this.own = own;
    this.machines = machines;
    rules = JarRules.of(classPath, own);
    domain = SharedCode.domainOf(machines.get(0));
    jars.put(own, machines.get(0));
    machines.forEach(this::reachClass);
    for (String name : rules.included()) {
      include(name);
    }
    while (!unread.isEmpty()) {
      Map.Entry<String, Jar> next = unread.remove();
      for (String variant : classPath.variantsOf(next.getKey(), next.getValue())) {
        ClassFile file = ClassFile.parse(next.getValue().read(variant));
        if (file != null) {
          follow(file, next.getKey(), next.getValue());
        }
      }
    }
  }

  /** The class files of the concrete machines in this jar, sorted. */
  static List<String> machinesIn(Jar jar, ClassPath classPath) throws IOException {
    Map<String, Boolean> known = new HashMap<>();
    List<String> machines = new ArrayList<>();
    for (String path : jar.classes().filter(each -> !each.startsWith("META-INF/")).toList()) {
      ClassFile file = ClassFile.parse(jar.read(path));
      if (file != null && !file.isAbstract() && isMachine(file, classPath, known)) {
        machines.add(path);
      }
    }
    return machines.stream().sorted().toList();
  }

  private static boolean isMachine(
      @Nullable ClassFile file, ClassPath classPath, Map<String, Boolean> known)
      throws IOException {
    if (file == null) {
      return false;
    } else if (BASES.contains(file.parent()) || file.texts().contains("runPreviousRelease")) {
      return true;
    }
    String parent = file.parent() + ".class";
    // The entry also ends a cycle, which jars that do not fit each other can form.
    if (known.putIfAbsent(parent, false) == null) {
      for (Jar jar :
          classPath.having(parent).stream().filter(it -> it.has(parent)).limit(1).toList()) {
        known.put(parent, isMachine(ClassFile.parse(jar.read(parent)), classPath, known));
      }
    }
    return known.getOrDefault(parent, false);
  }

  private void include(String name) throws IOException {
    List<Jar> found =
        classPath.jars.stream().filter(jar -> ReleaseId.matches(List.of(name), jar.name)).toList();
    // A misspelled name would leave the jar unchecked. In a test, modules are unnamed folders.
    if (found.isEmpty() && !own.isFolder()) {
      throw new WrongBuildException(
          "%s has the line 'include %s', but the class path has no such jar; correct the name, or add the jar"
              .formatted(ReleaseId.RULES, name));
    }
    for (Jar jar : found) {
      jars.putIfAbsent(jar, anchorOf(jar));
      jar.classes().map(SharedCode::withoutVersion).forEach(this::reachClass);
    }
  }

  /** A file by which another build's version of this jar can be found. */
  static String anchorOf(Jar jar) {
    return jar.classes()
        .findFirst()
        .or(
            () ->
                jar.entries.keySet().stream()
                    .filter(it -> !it.matches("META-INF/.*|.*/"))
                    .findFirst())
        .orElse("");
  }

  /** Whether this jar has classes in the packages of the machine's team. */
  boolean isOfTeam(Jar jar) {
    return jar.equals(own) || jar.classes().anyMatch(path -> path.startsWith(domain));
  }

  /** Whether the walk follows the classes of this jar. */
  boolean isEntered(Jar jar) {
    return entered.computeIfAbsent(
        jar,
        any ->
            jar.classes().count() <= MAX_ENTERED_CLASSES
                || isOfTeam(jar)
                || ReleaseId.matches(rules.included(), jar.name));
  }

  private void follow(ClassFile file, String path, Jar jar) throws IOException {
    for (String type : file.namedClasses()) {
      reachClass(type + ".class");
    }
    for (String type : file.usedClasses()) {
      reachProviders(SERVICES + type.replace('/', '.'));
      String used = type + ".class";
      if (jar.equals(own) && !isOutside(used) && classPath.having(used).isEmpty()) {
        missing.add(type.replace('/', '.'));
      }
    }
    List<String> texts = file.texts();
    named.onCode(jar, texts);
    String folder = path.substring(0, path.lastIndexOf('/') + 1);
    for (String literal : file.literals()) {
      String name = NamedFiles.withoutScheme(literal);
      named.onLiteral(jar, name);
      for (String target : List.of(name.replace('.', '/') + ".class", name, folder + name)) {
        reachResource(target);
        if (!jar.equals(own) && own.has(target) && (Jar.isClass(target) || named.has(target))) {
          readersOfOwn.add(jar);
        }
      }
      if (texts.contains("java/util/ResourceBundle")) {
        reachResource(name.replace('.', '/') + ".properties");
      }
      if (jar.equals(own)) {
        reachFolder(name.endsWith("/") ? name : name + "/");
      }
    }
  }

  private static boolean isOutside(String path) {
    return SharedCode.isOfJdk(path) || SharedCode.isShared(path);
  }

  private void reachClass(String path) {
    if (!seen.add(path) || !Jar.isClass(path) || isOutside(path)) {
      return;
    }
    List<Jar> owners = ownersOf(path);
    if (!owners.isEmpty()) {
      jars.putIfAbsent(owners.get(0), path);
      if (isEntered(owners.get(0))) {
        unread.add(Map.entry(path, owners.get(0)));
      }
    }
  }

  private void reachResource(String path) throws IOException {
    if (path.isEmpty()) {
      return; // each multi-release jar has this entry, as META-INF/versions/9/
    } else if (path.endsWith(".class")) {
      reachClass(path);
    } else if (path.startsWith(SERVICES)) {
      reachProviders(path);
    } else if (!path.endsWith("/") && !JarHash.isNeverRead(path) && seen.add(path)) {
      // Nearly every jar has a manifest.
      for (Jar jar : path.equals(JarFile.MANIFEST_NAME) ? List.<Jar>of() : ownersOf(path)) {
        named.add(path);
        jars.putIfAbsent(jar, path);
      }
    }
  }

  /** As for SQL files in another module. Library code has too many words that name a folder. */
  private void reachFolder(String path) {
    boolean isCommon =
        path.matches("(.*/)?\\.?/.*") || path.equals("META-INF/") || path.equals(SERVICES);
    if (!isCommon && seen.add(path) && classPath.mayHaveFolder(path)) {
      classPath.jars.stream()
          .filter(jar -> !jars.containsKey(jar) && jar.hasFileIn(path))
          .forEach(jar -> jars.put(jar, anchorOf(jar)));
    }
  }

  private void reachProviders(String path) throws IOException {
    for (Jar jar : !path.endsWith("/") && seen.add(path) ? ownersOf(path) : List.<Jar>of()) {
      for (String variant : classPath.variantsOf(path, jar)) {
        for (String provider : providersIn(jar.read(variant))) {
          if (!isOutside(provider)) {
            reachClass(provider);
            jars.putIfAbsent(jar, path);
          }
        }
      }
    }
  }

  /** The class files that a provider file lists, in its order. */
  static List<String> providersIn(byte[] file) {
    return new String(file, UTF_8)
        .lines()
        .map(line -> line.replaceFirst("#.*", "").strip())
        .filter(line -> !line.isEmpty())
        .map(KeptRelease::pathOf)
        .toList();
  }

  private List<Jar> ownersOf(String path) {
    List<Jar> owners = classPath.having(path);
    if (owners.size() > 1) {
      duplicates.put(path, owners);
    }
    return owners;
  }

  /** The jars of the types that a machine's constructor takes. Both releases must share them. */
  Set<Jar> jarsOfArguments() throws IOException {
    Set<Jar> found = new HashSet<>();
    for (String machine : machines) {
      ClassFile file = ClassFile.parse(own.read(machine));
      for (String type : file == null ? List.<String>of() : file.parameterClasses()) {
        classPath.having(type + ".class").stream().limit(1).forEach(found::add);
      }
    }
    found.retainAll(jars.keySet());
    found.removeIf(this::isOfTeam);
    return found;
  }
}
