// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.simulator.lint.ClassFile.Call;
import dev.balsa.raft.simulator.lint.ClassFile.Target;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Splits a method's code roughly into statements, to see where a value goes. A condition or a jump
 * counts as a statement. The calls here include accesses to instance fields.
 */
@NullMarked
final class Statements {
  private static final Pattern LOGGING =
      Pattern.compile(
          String.join(
              "|",
              "(org\\.slf4j|java\\.util\\.logging|org\\.apache\\.(commons\\.)?logging)\\..*",
              "(.*Logger|java\\.io\\.PrintStream)\\.\\w+\\(.*",
              "java\\.lang\\.IO\\.print.*",
              "java\\.nio\\.file\\.Files\\.(write|create).*",
              ".*\\.(log|log[A-Z]\\w{3,}|trace|debug|info|warn)\\(.*\\)V"));

  /** What a statement needs to open a file for writing cannot reach the state. */
  private static final Pattern OPENS_LOG_FILE =
      Pattern.compile(
          "java\\..*\\.(File(Writer|OutputStream)\\.<init>|Files\\.new(BufferedWriter|OutputStream))");

  /** Stands for the offset that follows each return from a void method. */
  private static final int END = Integer.MAX_VALUE;

  /** The last three are -1 unless it loads a variable, stores one or jumps. */
  private record Instruction(
      int offset, Opcode opcode, List<Call> calls, int load, int store, int jump) {}

  private static final class Statement {
    final List<Call> calls;
    final List<Integer> loads;
    final Instruction last;
    final int store;

    /** The offsets at which the method can continue. */
    final List<Integer> exits;

    Statement(List<Instruction> code) {
      calls = code.stream().flatMap(each -> each.calls.stream()).toList();
      loads = code.stream().map(Instruction::load).toList();
      last = code.get(code.size() - 1);
      boolean appends = endsWith(call -> call.owner().equals("java.lang.StringBuilder"));
      store = appends && last.opcode == Opcode.POP && loads.get(0) > 0 ? loads.get(0) : last.store;
      int next = last.opcode == Opcode.RETURN ? END : last.offset + 1;
      if (code.get(0).opcode == Opcode.GOTO) {
        exits = List.of(code.get(0).jump);
      } else {
        exits = jumps() ? List.of(next, last.jump) : List.of(next);
      }
    }

    boolean jumps() {
      return last.jump >= 0;
    }

    boolean opensLogFile() {
      return calls.stream()
          .map(Call::target)
          .anyMatch(each -> OPENS_LOG_FILE.matcher(each.owner() + "." + each.name()).matches());
    }

    boolean logs() {
      return endsWith(call -> LOGGING.matcher(call.owner() + "." + call.signature()).matches());
    }

    /** Whether its last call matches. In place of forEach, the lambda counts. */
    boolean endsWith(Predicate<Target> matches) {
      return calls.stream()
          .map(Call::target)
          .filter(call -> !call.name().equals("forEach"))
          .reduce((earlier, later) -> later)
          .filter(matches)
          .isPresent();
    }
  }

  /** By the offset of their last instruction. */
  private final NavigableMap<Integer, Statement> statements = new TreeMap<>();

  private final List<Instruction> open = new ArrayList<>();

  /** Objects whose constructor is still to be called. Any other such call is super() or this(). */
  private int newObjects;

  /**
   * Adds the next instruction.
   *
   * @param at its offset in the method's code
   * @param jump the offset that it may jump to; -1 if it does not
   */
  void add(java.lang.classfile.Instruction next, int at, int jump, List<Call> calls) {
    Opcode opcode = next.opcode();
    int incremented = next instanceof IncrementInstruction increment ? increment.slot() : -1;
    int load = next instanceof LoadInstruction read ? read.slot() : incremented;
    int store = next instanceof StoreInstruction write ? write.slot() : incremented;
    open.add(new Instruction(at, opcode, List.copyOf(calls), load, store, jump));

    Target callee =
        calls.isEmpty() || opcode == Opcode.INVOKEDYNAMIC ? null : calls.get(0).target();
    if (opcode == Opcode.NEW) {
      newObjects++;
    } else if (callee != null && callee.name().equals("<init>") && newObjects > 0) {
      newObjects--;
    } else if (endsStatement(opcode)
        || (opcode == Opcode.GOTO && jump < at)
        || (callee != null && callee.descriptor().endsWith(")V"))) {
      close(at);
    }
  }

  private static boolean endsStatement(Opcode opcode) {
    return switch (opcode.kind()) {
      case STORE, INCREMENT, TABLE_SWITCH, LOOKUP_SWITCH, RETURN, THROW_EXCEPTION -> true;
      case ARRAY_STORE -> opcode != Opcode.AASTORE; // that one also fills the array of varargs
      case STACK -> opcode == Opcode.POP || opcode == Opcode.POP2;
      case FIELD_ACCESS -> opcode == Opcode.PUTSTATIC || opcode == Opcode.PUTFIELD;
      default -> false;
    };
  }

  /** A jump out of the open instructions ends a condition. Any other is part of an expression. */
  private void close(int end) {
    int first = 0;
    for (int i = 0; i < open.size(); i++) {
      Instruction each = open.get(i);
      boolean leaves = each.jump > end || (each.jump >= 0 && each.jump <= each.offset);
      if (leaves || each.offset == end || (i == first && each.opcode == Opcode.GOTO)) {
        statements.put(each.offset, new Statement(open.subList(first, i + 1)));
        first = i + 1;
      }
    }
    open.clear();
  }

  /** All calls but those that only decide whether or what the method logs. */
  List<Call> callsBeyondLogging(Predicate<Target> isLogHelper) {
    Set<Statement> logging = logging(isLogHelper);
    return callsOf(each -> !logging.contains(each));
  }

  /** Whether the method logs, and does nothing else. */
  boolean isLogHelper() {
    return statements.values().stream().anyMatch(Statement::logs)
        && logging(callee -> false).size() == statements.size();
  }

  private Set<Statement> logging(Predicate<Target> isLogHelper) {
    Set<Statement> logging = new LinkedHashSet<>();
    for (Statement each : statements.descendingMap().values()) {
      boolean callsHelper = each.store < 0 && !each.jumps() && each.endsWith(isLogHelper);
      if (callsHelper || onlyLogs(each, logging)) {
        logging.add(each);
      }
    }
    return logging;
  }

  private boolean onlyLogs(Statement statement, Set<Statement> logging) {
    if (statement.opensLogFile() || statement.last.opcode == Opcode.RETURN) {
      return true;
    }
    if (statement.jumps()) {
      // A condition does not matter if both branches lead to the same work.
      return statement.exits.stream()
              .map(exit -> nextWork(statement, exit, logging))
              .filter(work -> !work.isEmpty()) // the body of a loop that only logs
              .distinct()
              .count()
          <= 1;
    }
    if (statement.store < 0) {
      return statement.logs();
    }
    boolean isRead = statement.last.opcode == Opcode.IINC;
    for (Statement next : statements.tailMap(statement.last.offset, false).values()) {
      boolean reads = next.loads.contains(statement.store);
      if (reads && !logging.contains(next)) {
        return false;
      }
      isRead |= reads;
      if (isRead && next.store == statement.store) {
        break; // the compiler reuses the slot of a variable whose block has ended
      }
    }
    return isRead || statement.calls.isEmpty() || statement.logs();
  }

  /**
   * The offsets of the first statements beyond logging that can follow this exit of a condition.
   */
  private Set<Integer> nextWork(Statement condition, int exit, Set<Statement> logging) {
    Set<Integer> work = new LinkedHashSet<>();
    Set<Statement> visited = new LinkedHashSet<>(List.of(condition));
    Deque<Integer> pending = new ArrayDeque<>(List.of(exit));
    while (!pending.isEmpty()) {
      var next = statements.ceilingEntry(pending.remove());
      if (next == null) {
        work.add(END);
      } else if (visited.add(next.getValue())) {
        if (logging.contains(next.getValue())) {
          pending.addAll(next.getValue().exits);
        } else {
          work.add(next.getKey());
        }
      }
    }
    return work;
  }

  /**
   * In a constructor or initializer: the calls that assign or fill this field, also via variables.
   */
  List<Call> callsFor(String field) {
    Set<Statement> sources = new LinkedHashSet<>();
    Set<Integer> variables = new LinkedHashSet<>();
    List<Integer> assigned =
        statements.values().stream().map(each -> each.store).filter(slot -> slot >= 0).toList();
    boolean isSource = false;
    for (Statement each : statements.descendingMap().values()) {
      boolean guardsSource = isSource && each.jumps();
      boolean mayFill =
          each.store < 0
              && !each.jumps()
              && !each.logs()
              && each.calls.stream()
                  .map(Call::target)
                  .noneMatch(
                      use -> use.name().equals(ClassFile.WRITE) && !use.descriptor().equals(field));
      boolean isRelated =
          each.calls.stream().anyMatch(call -> call.target().descriptor().equals(field))
              || each.loads.stream().anyMatch(variables::contains);
      isSource = guardsSource || variables.contains(each.store) || (mayFill && isRelated);
      if (isSource) {
        sources.add(each);
        each.loads.stream().filter(assigned::contains).forEach(variables::add);
      }
    }
    return callsOf(sources::contains);
  }

  private List<Call> callsOf(Predicate<Statement> filter) {
    return statements.values().stream()
        .filter(filter)
        .flatMap(each -> each.calls.stream())
        .toList();
  }
}
