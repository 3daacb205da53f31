// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import static org.objectweb.asm.ClassReader.SKIP_CODE;
import static org.objectweb.asm.Opcodes.ACC_ABSTRACT;
import static org.objectweb.asm.Opcodes.ACC_ENUM;
import static org.objectweb.asm.Opcodes.ACC_FINAL;
import static org.objectweb.asm.Opcodes.ACC_INTERFACE;
import static org.objectweb.asm.Opcodes.ACC_PRIVATE;
import static org.objectweb.asm.Opcodes.ACC_PROTECTED;
import static org.objectweb.asm.Opcodes.ACC_PUBLIC;
import static org.objectweb.asm.Opcodes.ACC_RECORD;
import static org.objectweb.asm.Opcodes.ACC_STATIC;
import static org.objectweb.asm.Opcodes.ACC_SYNTHETIC;
import static org.objectweb.asm.Opcodes.ACC_TRANSIENT;
import static org.objectweb.asm.Opcodes.ALOAD;
import static org.objectweb.asm.Opcodes.F_NEW;
import static org.objectweb.asm.Opcodes.GETFIELD;
import static org.objectweb.asm.Opcodes.ICONST_0;
import static org.objectweb.asm.Opcodes.ICONST_1;
import static org.objectweb.asm.Opcodes.IFEQ;
import static org.objectweb.asm.Opcodes.INVOKESPECIAL;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.NOP;
import static org.objectweb.asm.Opcodes.PUTFIELD;
import static org.objectweb.asm.Opcodes.RETURN;
import static org.objectweb.asm.Opcodes.TOP;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.Label;
import org.objectweb.asm.Type;
import org.objectweb.asm.commons.AnalyzerAdapter;
import org.objectweb.asm.commons.GeneratorAdapter;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Adds the old release of a class to the new one. A method that differs gets both bodies, and
 * chooses one at its start.
 *
 * <p>An object keeps the release of the process that created it, also when a checker calls it.
 * Constructors, static methods, and the methods of enums and interfaces follow the running process.
 */
@NullMarked
record ClassMerger(ClassNode old, ClassNode now, ClassLoader oldLoader, ClassLoader newLoader) {
  /** The prefix of the old release's members, and the name of the field that marks its objects. */
  static final String OLD = "old$";

  private static final int VISIBILITY = ACC_PUBLIC | ACC_PROTECTED | ACC_PRIVATE;

  /** Changes {@link #now}. */
  void merge() {
    addInheritedMethods(old, now);
    addInheritedMethods(now, old);
    now.access = visibleToBoth(old.access, now.access);
    now.interfaces = union(now.interfaces, old.interfaces);
    now.nestMembers = union(now.nestMembers, old.nestMembers);
    if (now.permittedSubclasses != null) {
      now.permittedSubclasses = union(now.permittedSubclasses, old.permittedSubclasses);
    }
    old.innerClasses.stream()
        .filter(inner -> now.innerClasses.stream().noneMatch(any -> any.name.equals(inner.name)))
        .forEach(inner -> now.innerClasses.add(inner));
    old.fields.forEach(this::joinField);
    // The static initializers become ordinary methods, which may not assign final fields.
    if (!is(now.access, ACC_INTERFACE)) {
      now.fields.stream()
          .filter(field -> is(field.access, ACC_STATIC))
          .forEach(field -> field.access &= ~ACC_FINAL);
      joinInitializers();
    }
    old.methods.stream().filter(method -> !method.name.equals("<clinit>")).forEach(this::join);
    if (marksObjects()) {
      markObjects();
    }
  }

  /** Where only {@code other} overrides a method, gives {@code type} one that calls super. */
  private void addInheritedMethods(ClassNode type, ClassNode other) {
    for (MethodNode method : other.methods) {
      if (is(method.access, ACC_STATIC | ACC_PRIVATE | ACC_ABSTRACT)
          || method.name.equals("<init>")
          || Bytecode.method(type, method.name, method.desc) != null) {
        continue;
      }
      // A merged supertype has the methods of both releases.
      String parent = parentWith(method, type, newLoader);
      parent = parent != null ? parent : parentWith(method, type, oldLoader);
      if (parent != null) {
        MethodNode added = new MethodNode(method.access, method.name, method.desc, null, null);
        GeneratorAdapter code = new GeneratorAdapter(added, added.access, added.name, added.desc);
        code.loadThis();
        code.loadArgs();
        boolean isInterface = !parent.equals(type.superName);
        code.visitMethodInsn(INVOKESPECIAL, parent, method.name, method.desc, isInterface);
        code.returnValue();
        type.methods.add(added);
      }
    }
  }

  /** The direct supertype through which the type inherits code for this method; null if none. */
  private static @Nullable String parentWith(
      MethodNode method, ClassNode type, ClassLoader loader) {
    for (String name : union(Stream.ofNullable(type.superName).toList(), type.interfaces)) {
      ClassNode parent = Bytecode.read(loader, name, SKIP_CODE);
      MethodNode found = parent == null ? null : Bytecode.method(parent, method.name, method.desc);
      if (found != null
          ? !is(found.access, ACC_ABSTRACT | ACC_PRIVATE | ACC_STATIC)
          : parent != null && parentWith(method, parent, loader) != null) {
        return name;
      }
    }
    return null;
  }

  /** Both run, each as its release. A shared field keeps the new release's object. */
  private void joinInitializers() {
    MethodNode both = new MethodNode(ACC_STATIC, "<clinit>", "()V", null, null);
    for (ClassNode release : List.of(old, now)) {
      MethodNode own = Bytecode.method(release, "<clinit>", "()V");
      if (own != null) {
        boolean isOld = release.equals(old);
        release.methods.remove(own);
        own.name = isOld ? OLD + "clinit" : "new$clinit";
        now.methods.add(own);
        both.visitInsn(isOld ? ICONST_1 : ICONST_0);
        callReleases(both, "enter", "(Z)V");
        both.visitMethodInsn(INVOKESTATIC, now.name, own.name, "()V", false);
        callReleases(both, "leave", "()V");
      }
    }
    both.visitInsn(RETURN);
    now.methods.add(both);
  }

  private void join(MethodNode before) {
    MethodNode after = Bytecode.method(now, before.name, before.desc);
    if (after == null) {
      now.methods.add(before);
      return;
    }
    after.access = visibleToBoth(before.access, after.access);
    if (!Bytecode.text(before).equals(Bytecode.text(after)) && !fillsNewComponents(before)) {
      dispatch(before, after);
    }
  }

  /**
   * Whether this is the canonical constructor of a record that has gained components. The new
   * release's constructor with the same parameters then runs for both, because it gives those
   * components the values that the checkers expect of an old member.
   */
  private boolean fillsNewComponents(MethodNode before) {
    return is(now.access, ACC_RECORD)
        && before.name.equals("<init>")
        && before.desc.equals(canonicalDescriptor(old))
        && !before.desc.equals(canonicalDescriptor(now));
  }

  private static String canonicalDescriptor(ClassNode type) {
    StringBuilder descriptor = new StringBuilder("(");
    if (type.recordComponents != null) {
      type.recordComponents.forEach(component -> descriptor.append(component.descriptor));
    }
    return descriptor + ")V";
  }

  private void dispatch(MethodNode before, MethodNode after) {
    MethodNode head = new MethodNode();
    if (marksObjects() && !is(after.access, ACC_STATIC) && !after.name.equals("<init>")) {
      head.visitVarInsn(ALOAD, 0);
      head.visitFieldInsn(GETFIELD, now.name, OLD, "Z");
    } else {
      callReleases(head, "isOld", "()Z");
    }
    callReleases(head, "count", "(Z)Z");
    Label newCode = new Label();
    head.visitJumpInsn(IFEQ, newCode);
    head.instructions.add(before.instructions);
    head.visitLabel(newCode);
    Object[] locals = parameters(after);
    head.visitFrame(F_NEW, locals.length, locals, 0, new Object[0]);
    // The new code may begin with a frame of its own, which needs another offset.
    head.visitInsn(NOP);
    after.instructions.insert(head.instructions);
    after.tryCatchBlocks.addAll(before.tryCatchBlocks);
  }

  /** The local variables at the start of a method, as a stack map frame lists them. */
  private Object[] parameters(MethodNode method) {
    return new AnalyzerAdapter(now.name, method.access, method.name, method.desc, null)
        .locals.stream().filter(slot -> !slot.equals(TOP)).toArray();
  }

  private boolean marksObjects() {
    return !is(now.access, ACC_INTERFACE | ACC_ENUM);
  }

  private void markObjects() {
    now.fields.add(
        new FieldNode(ACC_PRIVATE | ACC_TRANSIENT | ACC_SYNTHETIC, OLD, "Z", null, null));
    for (MethodNode method : now.methods) {
      if (method.name.equals("<init>")) {
        MethodNode head = new MethodNode();
        head.visitVarInsn(ALOAD, 0);
        callReleases(head, "isOld", "()Z");
        head.visitFieldInsn(PUTFIELD, now.name, OLD, "Z");
        method.instructions.insert(head.instructions);
      }
    }
  }

  static void callReleases(MethodNode code, String name, String descriptor) {
    code.visitMethodInsn(
        INVOKESTATIC, Type.getInternalName(Releases.class), name, descriptor, false);
  }

  private void joinField(FieldNode before) {
    now.fields.stream()
        .filter(after -> after.name.equals(before.name) && after.desc.equals(before.desc))
        .findAny()
        .ifPresentOrElse(
            after -> after.access = visibleToBoth(before.access, after.access),
            () -> now.fields.add(before));
  }

  /** The new access flags, but public if the visibility has changed, and final only if it was. */
  private static int visibleToBoth(int before, int after) {
    int access = is(before ^ after, VISIBILITY) ? (after & ~VISIBILITY) | ACC_PUBLIC : after;
    return is(before, ACC_FINAL) ? access : access & ~ACC_FINAL;
  }

  private static boolean is(int access, int anyOf) {
    return (access & anyOf) != 0;
  }

  private static List<String> union(@Nullable List<String> first, @Nullable List<String> second) {
    return Stream.concat(Stream.ofNullable(first), Stream.ofNullable(second))
        .flatMap(List::stream)
        .distinct()
        .toList();
  }
}
