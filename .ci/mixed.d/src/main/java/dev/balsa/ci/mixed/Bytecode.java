// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.util.Textifier;
import org.objectweb.asm.util.TraceMethodVisitor;

/** Reads and compares classes. */
@NullMarked
final class Bytecode {
  private Bytecode() {}

  /** Null if the loader has no class of this internal name. */
  static @Nullable ClassNode read(ClassLoader loader, String name, int options) {
    try (InputStream in = loader.getResourceAsStream(name + ".class")) {
      if (in == null) {
        return null;
      }
      ClassNode type = new ClassNode();
      new ClassReader(in).accept(type, options);
      return type;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static byte[] bytes(ClassNode type) {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(writer);
    return writer.toByteArray();
  }

  static @Nullable MethodNode method(ClassNode type, String name, String descriptor) {
    return type.methods.stream()
        .filter(method -> method.name.equals(name) && method.desc.equals(descriptor))
        .findAny()
        .orElse(null);
  }

  /** Its instructions, a line each, without line numbers. */
  static String text(MethodNode method) {
    Textifier printer = new Textifier();
    method.accept(new TraceMethodVisitor(printer));
    StringWriter text = new StringWriter();
    printer.print(new PrintWriter(text));
    return text.toString().replaceAll("(?m)^ *(LINENUMBER|LOCALVARIABLE|MAXSTACK|//) .*\n", "");
  }
}
