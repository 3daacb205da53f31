// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import static org.objectweb.asm.Opcodes.ACC_ABSTRACT;
import static org.objectweb.asm.Opcodes.ACC_ENUM;
import static org.objectweb.asm.Opcodes.ACC_FINAL;
import static org.objectweb.asm.Opcodes.ACC_INTERFACE;
import static org.objectweb.asm.Opcodes.ACC_PRIVATE;
import static org.objectweb.asm.Opcodes.ACC_STATIC;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldNode;
import org.objectweb.asm.tree.MethodNode;

/** Finds the differences between two releases of a class that one merged class cannot have. */
@NullMarked
final class Obstacles {
  private Obstacles() {}

  static List<String> between(ClassNode old, ClassNode now) {
    List<String> found = new ArrayList<>();
    if (!old.superName.equals(now.superName) || differ(old.access, now.access, ACC_INTERFACE)) {
      found.add("its superclass or its kind differs");
    }
    if (!enumConstants(old).equals(enumConstants(now))) {
      return List.of("its enum constants differ");
    }
    for (MethodNode before : old.methods) {
      MethodNode after = Bytecode.method(now, before.name, before.desc);
      if (after != null && differ(before.access, after.access, ACC_STATIC | ACC_ABSTRACT)) {
        found.add(before.name + " is static or abstract in only one release");
      }
    }
    // Unchanged classes read such a field too, so it cannot have a value for each release.
    Map<String, String> newValues = staticValues(now);
    staticValues(old)
        .forEach(
            (field, code) -> {
              if (!Objects.equals(newValues.getOrDefault(field, code), code)) {
                found.add("the shared static field " + field + " is initialized differently");
              }
            });
    return List.copyOf(found);
  }

  /** Only its own source file uses it, so each release can have its own. */
  static boolean isPrivateConstant(FieldNode field) {
    return !differ(field.access, -1, ACC_PRIVATE | ACC_STATIC | ACC_FINAL);
  }

  private static boolean differ(int access, int other, int flags) {
    return ((access ^ other) & flags) != 0;
  }

  static List<String> enumConstants(ClassNode type) {
    return type.fields.stream()
        .filter(field -> (field.access & ACC_ENUM) != 0)
        .map(field -> field.name)
        .toList();
  }

  /** For each static field, the code that precedes its assignment in the static initializer. */
  private static Map<String, String> staticValues(ClassNode type) {
    Map<String, String> values = new HashMap<>();
    MethodNode initializer = Bytecode.method(type, "<clinit>", "()V");
    StringBuilder code = new StringBuilder();
    for (String line : (initializer == null ? "" : Bytecode.text(initializer)).lines().toList()) {
      if (line.strip().startsWith("PUTSTATIC ")) {
        values.put(line.replaceFirst(".*?\\.(\\S+) : .*", "$1"), code.toString());
        code.setLength(0);
      } else {
        // Without labels, and without the names that differ only by renaming or numbering.
        code.append(line.replaceAll("\\bL\\d+\\b|old\\$|\\$(old)?\\d+|FRAME.*", "").strip());
      }
    }
    return values;
  }
}
