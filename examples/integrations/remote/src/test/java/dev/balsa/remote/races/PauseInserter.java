// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Inserts a call of {@link Pauses#at} before each shared access: a volatile field, a lock, a queue
 * or a call into {@code java.util.concurrent}.
 *
 * <p><b>Threads.</b> One at a time, under the lock of its class loader.
 */
final class PauseInserter {
  private static final String PAUSES = Pauses.class.getName().replace('.', '/');

  private final Function<String, Optional<byte[]>> classFiles;

  /** The volatile fields and synchronized methods of each class. */
  private final Map<String, Set<String>> sharedMembers = new HashMap<>();

  private int sites;

  PauseInserter(Function<String, Optional<byte[]>> classFiles) {
    this.classFiles = classFiles;
  }

  byte[] insertInto(byte[] classFile) {
    ClassNode type = parse(classFile, 0);
    for (MethodNode method : type.methods) {
      for (AbstractInsnNode instruction : method.instructions.toArray()) {
        if (isSharedAccess(instruction)) {
          InsnList pause = new InsnList();
          pause.add(new LdcInsnNode(sites++));
          pause.add(new MethodInsnNode(Opcodes.INVOKESTATIC, PAUSES, "at", "(I)V"));
          method.instructions.insertBefore(instruction, pause);
        }
      }
    }
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(writer);
    return writer.toByteArray();
  }

  private boolean isSharedAccess(AbstractInsnNode instruction) {
    if (instruction instanceof FieldInsnNode field) {
      return isShared(field.owner, field.name);
    }
    if (instruction instanceof MethodInsnNode call) {
      boolean isConcurrent =
          call.owner.equals("java/util/Queue")
              || (call.owner.startsWith("java/util/concurrent/")
                  && !call.owner.endsWith("TimeUnit"));
      return !call.name.equals("<init>")
          && (isConcurrent || isShared(call.owner, call.name + call.desc));
    }
    return instruction.getOpcode() == Opcodes.MONITORENTER;
  }

  private boolean isShared(String owner, String member) {
    return owner.startsWith("dev/balsa/")
        && sharedMembers.computeIfAbsent(owner, this::sharedMembersOf).contains(member);
  }

  private Set<String> sharedMembersOf(String name) {
    ClassNode type = parse(classFiles.apply(name).orElseThrow(), ClassReader.SKIP_CODE);
    Set<String> members = new HashSet<>();
    type.fields.stream()
        .filter(field -> (field.access & Opcodes.ACC_VOLATILE) != 0)
        .forEach(field -> members.add(field.name));
    type.methods.stream()
        .filter(method -> (method.access & Opcodes.ACC_SYNCHRONIZED) != 0)
        .forEach(method -> members.add(method.name + method.desc));
    return members;
  }

  private static ClassNode parse(byte[] classFile, int options) {
    ClassNode type = new ClassNode();
    new ClassReader(classFile).accept(type, options);
    return type;
  }
}
