// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import static java.util.Objects.requireNonNull;
import static org.objectweb.asm.ClassReader.EXPAND_FRAMES;
import static org.objectweb.asm.ClassReader.SKIP_DEBUG;
import static org.objectweb.asm.Opcodes.ALOAD;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.ASTORE;
import static org.objectweb.asm.Opcodes.IRETURN;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.Remapper;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.MethodNode;

/**
 * {@code Merge LIST OUT OLD_JAR...} writes to the directory OUT the classes that differ between the
 * old jars and the class path, each with the code of both. The file LIST names the classes that
 * stay as on the class path. The exit status is 1 if another class cannot be merged.
 */
@NullMarked
public final class Merge {
  private static final String MACHINE = "dev/balsa/raft/simulator/host/Machine";
  private static final String HOST = "dev/balsa/raft/node/RaftHost";
  private static final String SETTINGS = "dev/balsa/raft/node/context/HostSettings";
  private static final ClassLoader NEW = ClassLoader.getSystemClassLoader();

  private final ClassLoader old;
  private final List<String> listed;
  private final Path out;

  /** The old classes of the source files that differ, without the listed ones. */
  private final Set<String> changed = new TreeSet<>();

  private Merge(ClassLoader old, List<String> listed, Path out) {
    this.old = old;
    this.listed = listed;
    this.out = out;
  }

  public static void main(String[] arguments) throws IOException {
    List<String> listed =
        Files.readAllLines(Path.of(arguments[0])).stream()
            .map(line -> line.replaceFirst("#.*", "").strip().replace('.', '/'))
            .filter(line -> !line.isEmpty())
            .toList();
    List<URL> jars = new ArrayList<>();
    List<String> names = new ArrayList<>();
    for (String jar : List.of(arguments).subList(2, arguments.length)) {
      jars.add(Path.of(jar).toUri().toURL());
      try (ZipFile zip = new ZipFile(jar)) {
        zip.stream()
            .map(ZipEntry::getName)
            .filter(name -> name.startsWith("dev/balsa/") && name.endsWith(".class"))
            .filter(name -> !name.contains("/proto/runtime/")) // Protobuf, which is shaded
            .forEach(name -> names.add(name.replace(".class", "")));
      }
    }
    ClassLoader jdk = ClassLoader.getPlatformClassLoader();
    try (URLClassLoader old = new URLClassLoader(jars.toArray(URL[]::new), jdk)) {
      Merge merge = new Merge(old, listed, Path.of(arguments[1]));
      merge.findChanged(names);
      merge.completeListedEnums();
      merge.hookIntoSimulator();
      if (!merge.mergeChanged()) {
        System.err.println("Teach the tool this change, or list the class in " + arguments[0]);
        System.exit(1);
      }
    }
  }

  /** Takes whole source files, because javac numbers their anonymous classes and lambdas. */
  private void findChanged(List<String> names) {
    Set<String> files = new TreeSet<>();
    Set<String> unmixed = new TreeSet<>();
    for (String name : names) {
      if (differs(name)) {
        files.add(topLevel(name));
        listed.stream().filter(entry -> isPartOf(name, entry)).forEach(unmixed::add);
      }
    }
    names.stream()
        .filter(name -> files.contains(topLevel(name)))
        .filter(name -> listed.stream().noneMatch(entry -> isPartOf(name, entry)))
        // Two initializers would give an enum two objects for each constant.
        .filter(name -> differs(name) || !isEnum(name))
        .forEach(changed::add);
    unmixed.forEach(name -> System.out.println("not mixed, as listed: " + name.replace('/', '.')));
  }

  private void completeListedEnums() throws IOException {
    for (String name : listed) {
      ClassNode now = requireNonNull(Bytecode.read(NEW, name, SKIP_DEBUG));
      if (LostConstants.restore(requireNonNull(Bytecode.read(old, name, SKIP_DEBUG)), now)) {
        write(now);
      }
    }
  }

  private boolean differs(String name) {
    ClassNode before = requireNonNull(Bytecode.read(old, name, SKIP_DEBUG));
    ClassNode now = Bytecode.read(NEW, name, SKIP_DEBUG);
    return now == null || !Arrays.equals(Bytecode.bytes(before), Bytecode.bytes(now));
  }

  private boolean isEnum(String name) {
    return requireNonNull(Bytecode.read(old, name, SKIP_DEBUG)).superName.equals("java/lang/Enum");
  }

  private static String topLevel(String name) {
    return name.replaceFirst("\\$.*", "");
  }

  private static boolean isPartOf(String name, String outer) {
    return name.equals(outer) || name.startsWith(outer + "$");
  }

  private boolean mergeChanged() throws IOException {
    int merged = 0;
    boolean isComplete = true;
    for (String name : changed) {
      ClassNode before = new ClassNode();
      requireNonNull(Bytecode.read(old, name, EXPAND_FRAMES))
          .accept(new ClassRemapper(before, new OldNames()));
      ClassNode now = Bytecode.read(NEW, before.name, EXPAND_FRAMES);
      if (now == null) {
        write(before);
        continue;
      }
      List<String> obstacles = Obstacles.between(before, now);
      for (String obstacle : obstacles) {
        System.err.println("cannot merge " + name.replace('/', '.') + ": " + obstacle);
        isComplete = false;
      }
      if (obstacles.isEmpty()) {
        new ClassMerger(before, now, old, NEW).merge();
        if (name.equals(HOST)) {
          limitFeatureLevel(now);
        }
        write(now);
        merged++;
      }
    }
    System.out.println(merged + " classes have the code of both releases");
    return isComplete;
  }

  /** The simulator limits every host to the level that this method of RaftHost returns. */
  private void limitFeatureLevel(ClassNode host) {
    MethodNode method = requireNonNull(Bytecode.method(host, "supportedFeatureLevel", "()I"));
    method.instructions = new InsnList();
    method.visitLdcInsn(featureLevel(old));
    method.visitLdcInsn(featureLevel(NEW));
    ClassMerger.callReleases(method, "newestLevel", "(II)I");
    method.visitInsn(IRETURN);
  }

  private static Object featureLevel(ClassLoader release) {
    return requireNonNull(Bytecode.read(release, SETTINGS, SKIP_DEBUG)).fields.stream()
        .filter(field -> field.name.equals("FEATURE_LEVEL"))
        .findAny()
        .orElseThrow()
        .value;
  }

  /** Patches the bytecode, so that the published simulator needs no switch for this tool. */
  private void hookIntoSimulator() throws IOException {
    ClassNode machine = requireNonNull(Bytecode.read(NEW, MACHINE, EXPAND_FRAMES));
    MethodNode run = Bytecode.method(machine, "run", "(Ljava/lang/Runnable;)Z");
    MethodNode head = new MethodNode();
    head.visitVarInsn(ALOAD, 0);
    head.visitVarInsn(ALOAD, 1);
    ClassMerger.callReleases(
        head, "inProcess", "(L" + MACHINE + ";Ljava/lang/Runnable;)Ljava/lang/Runnable;");
    head.visitVarInsn(ASTORE, 1);
    requireNonNull(run, "Machine.run(Runnable) is gone").instructions.insert(head.instructions);
    write(machine);
  }

  private void write(ClassNode type) throws IOException {
    Path file = out.resolve(type.name + ".class");
    Files.createDirectories(file.getParent());
    Files.write(file, Bytecode.bytes(type));
  }

  /** Gives the old release its own anonymous classes, lambdas and private constants. */
  private final class OldNames extends Remapper {
    OldNames() {
      super(ASM9);
    }

    @Override
    public String map(String type) {
      return changed.contains(type) ? type.replaceAll("\\$(\\d)", "\\$old$1") : type;
    }

    @Override
    public String mapMethodName(String owner, String name, String descriptor) {
      return changed.contains(owner) && name.startsWith("lambda$") ? ClassMerger.OLD + name : name;
    }

    @Override
    public String mapFieldName(String owner, String name, String descriptor) {
      boolean isOwn =
          changed.contains(owner)
              && requireNonNull(Bytecode.read(old, owner, SKIP_DEBUG)).fields.stream()
                  .anyMatch(field -> field.name.equals(name) && Obstacles.isPrivateConstant(field));
      return isOwn ? ClassMerger.OLD + name : name;
    }
  }
}
