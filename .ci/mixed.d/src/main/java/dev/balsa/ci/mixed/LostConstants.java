// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import static java.util.Objects.requireNonNull;
import static org.objectweb.asm.Opcodes.AASTORE;
import static org.objectweb.asm.Opcodes.ACC_ENUM;
import static org.objectweb.asm.Opcodes.CHECKCAST;
import static org.objectweb.asm.Opcodes.DUP;
import static org.objectweb.asm.Opcodes.GETSTATIC;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.PUTSTATIC;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.FieldNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodNode;

/** Gives an enum of the working tree the constants that only the old release has, at its end. */
@NullMarked
final class LostConstants {
  private LostConstants() {}

  /** Returns whether there were any. The old class must have been read without debug data. */
  static boolean restore(ClassNode old, ClassNode now) {
    List<String> present = Obstacles.enumConstants(now);
    List<FieldNode> lost =
        old.fields.stream()
            .filter(field -> (field.access & ACC_ENUM) != 0 && !present.contains(field.name))
            .toList();
    if (lost.isEmpty()) {
      return false;
    }
    MethodNode source = requireNonNull(Bytecode.method(old, "<clinit>", "()V"));
    MethodNode added = new MethodNode();
    int ordinal = present.size();
    for (FieldNode field : lost) {
      now.fields.add(field);
      construct(source, field, ordinal, added);
      append(now.name, field, ordinal++, added);
    }
    MethodNode target = requireNonNull(Bytecode.method(now, "<clinit>", "()V"));
    target.instructions.insertBefore(target.instructions.getLast(), added.instructions);
    target.maxStack += source.maxStack;
    return true;
  }

  /** javac emits NEW, DUP, the name, the ordinal, the arguments, the call and the assignment. */
  private static void construct(MethodNode source, FieldNode field, int ordinal, MethodNode out) {
    AbstractInsnNode name = source.instructions.getFirst();
    while (!(name instanceof LdcInsnNode text && text.cst.equals(field.name))) {
      name = name.getNext();
    }
    name.getPrevious().getPrevious().accept(out);
    out.visitInsn(DUP);
    name.accept(out);
    out.visitLdcInsn(ordinal);
    AbstractInsnNode next = name.getNext();
    do {
      next = next.getNext();
      next.accept(out);
    } while (!(next instanceof FieldInsnNode access && access.getOpcode() == PUTSTATIC));
  }

  private static void append(String type, FieldNode field, int ordinal, MethodNode out) {
    String array = "[" + field.desc;
    out.visitFieldInsn(GETSTATIC, type, "$VALUES", array);
    out.visitLdcInsn(ordinal + 1);
    String copyOf = "([Ljava/lang/Object;I)[Ljava/lang/Object;";
    out.visitMethodInsn(INVOKESTATIC, "java/util/Arrays", "copyOf", copyOf, false);
    out.visitTypeInsn(CHECKCAST, array);
    out.visitInsn(DUP);
    out.visitFieldInsn(PUTSTATIC, type, "$VALUES", array);
    out.visitLdcInsn(ordinal);
    out.visitFieldInsn(GETSTATIC, type, field.name, field.desc);
    out.visitInsn(AASTORE);
  }
}
