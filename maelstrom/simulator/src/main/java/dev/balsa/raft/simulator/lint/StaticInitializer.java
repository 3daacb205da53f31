// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.simulator.lint.ClassFile.Call;
import dev.balsa.raft.simulator.lint.ClassFile.Method;
import dev.balsa.raft.simulator.lint.ClassFile.Target;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Splits a class's static initializer by field. A class often holds the machine's codec next to a
 * client's random numbers or a start time, which the machine never reads.
 */
@NullMarked
final class StaticInitializer {
  static final String SIGNATURE = "<clinit>()V";

  private StaticInitializer() {}

  /** The calls that can affect this field. */
  static List<Call> callsFor(Method initializer, String field) {
    if (initializer.hasLocals()) {
      return initializer.calls(); // a variable can carry a value to any field
    }
    List<Call> calls = new ArrayList<>();
    List<Call> assignment = new ArrayList<>();
    for (Call call : initializer.calls()) {
      assignment.add(call);
      if (call.target().name().equals(ClassFile.WRITE)) {
        if (assignment.stream().anyMatch(each -> mayAffect(each.target(), field))) {
          calls.addAll(assignment);
        }
        assignment.clear();
      }
    }
    calls.addAll(assignment); // a static block at the end
    return calls;
  }

  /** A method without a result is called from a static block, and may fill any field. */
  private static boolean mayAffect(Target target, String field) {
    return target.descriptor().equals(field)
        || (target.descriptor().endsWith(")V") && !target.name().equals("<init>"));
  }
}
