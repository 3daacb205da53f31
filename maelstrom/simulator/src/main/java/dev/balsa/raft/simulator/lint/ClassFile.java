// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.constantpool.LoadableConstantEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The calls in each method of a class file. */
@NullMarked
final class ClassFile {
  /**
   * A call, or the target of a lambda or method reference. An access to a field has the name {@link
   * #READ} or {@link #WRITE}, and the field's name in place of a descriptor.
   *
   * @param owner a class's binary name
   * @param lambdaType the functional interface; empty for a direct call
   */
  record Target(
      String owner, String name, String descriptor, boolean isVirtual, String lambdaType) {
    String signature() {
      return name + descriptor;
    }
  }

  /**
   * One instruction's use of a target.
   *
   * @param offset in the method's code; it distinguishes equal calls on one line
   * @param line 0 if unknown
   * @param stringsBefore how many of the method's strings are loaded before it
   */
  record Call(Target target, int offset, int line, int stringsBefore) {}

  /** A method that has code, with the string constants that it loads. */
  record Method(
      String name,
      List<Call> calls,
      List<String> strings,
      boolean hasLocals,
      Statements statements) {}

  static final String READ = "<read>";
  static final String WRITE = "<write>";

  private final Map<String, Method> methods = new LinkedHashMap<>();
  private final String sourceFile;

  /** Throws {@link IllegalArgumentException} unless the running JDK can read the bytes. */
  ClassFile(byte[] bytes) {
    ClassModel model = java.lang.classfile.ClassFile.of().parse(bytes);
    sourceFile =
        model
            .findAttribute(Attributes.sourceFile())
            .map(source -> source.sourceFile().stringValue())
            .orElse("Unknown Source");
    for (MethodModel method : model.methods()) {
      String name = method.methodName().stringValue();
      method
          .findAttribute(Attributes.code())
          .ifPresent(code -> methods.put(name + method.methodType(), read(name, code)));
    }
  }

  /** By name and descriptor, in the order of the file. */
  Map<String, Method> methods() {
    return methods;
  }

  String sourceFile() {
    return sourceFile;
  }

  private static Method read(String name, CodeAttribute code) {
    Method method =
        new Method(
            name, new ArrayList<>(), new ArrayList<>(), code.maxLocals() > 0, new Statements());
    int line = 0;
    int at = 0;
    for (CodeElement element : code) {
      if (element instanceof LineNumber number) {
        line = number.line();
      } else if (element instanceof Instruction instruction) {
        if (instruction instanceof ConstantInstruction load
            && load.constantValue() instanceof String text) {
          method.strings.add(text);
        }
        List<Call> uses = new ArrayList<>();
        for (Target target : targets(instruction)) {
          uses.add(new Call(target, at, line, method.strings.size()));
        }
        // An object's own fields matter only for how a statement is understood.
        if (instruction.opcode() != Opcode.GETFIELD && instruction.opcode() != Opcode.PUTFIELD) {
          method.calls.addAll(uses);
        }
        int jump =
            instruction instanceof BranchInstruction branch ? code.labelToBci(branch.target()) : -1;
        method.statements.add(instruction, at, jump, uses);
        at += instruction.sizeInBytes();
      }
    }
    return method;
  }

  private static List<Target> targets(Instruction instruction) {
    Opcode opcode = instruction.opcode();
    return switch (instruction) {
      case FieldInstruction field -> {
        String kind = opcode == Opcode.GETFIELD || opcode == Opcode.GETSTATIC ? READ : WRITE;
        yield List.of(
            new Target(owner(field.field()), kind, field.name().stringValue(), false, ""));
      }
      case InvokeInstruction call ->
          List.of(
              target(
                  call.method(),
                  opcode == Opcode.INVOKEVIRTUAL || opcode == Opcode.INVOKEINTERFACE,
                  ""));
      case InvokeDynamicInstruction site -> lambdaTargets(site);
      default -> List.of();
    };
  }

  private static List<Target> lambdaTargets(InvokeDynamicInstruction site) {
    String returned = site.type().stringValue().replaceAll(".*\\)L|;$", "").replace('/', '.');
    List<Target> targets = new ArrayList<>();
    for (LoadableConstantEntry argument : site.invokedynamic().bootstrap().arguments()) {
      // The lower kinds are handles of fields.
      if (argument instanceof MethodHandleEntry handle
          && handle.kind() >= MethodHandleInfo.REF_invokeVirtual) {
        boolean isVirtual =
            handle.kind() == MethodHandleInfo.REF_invokeVirtual
                || handle.kind() == MethodHandleInfo.REF_invokeInterface;
        targets.add(target(handle.reference(), isVirtual, returned));
      }
    }
    return targets;
  }

  private static Target target(MemberRefEntry member, boolean isVirtual, String lambdaType) {
    return new Target(
        owner(member),
        member.name().stringValue(),
        member.type().stringValue(),
        isVirtual,
        lambdaType);
  }

  private static String owner(MemberRefEntry member) {
    return member.owner().asInternalName().replace('/', '.');
  }
}
