// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.ClassFile.Call;
import dev.balsa.raft.simulator.lint.ClassFile.Method;
import dev.balsa.raft.simulator.lint.ClassFile.Target;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds each {@link LocalInput} that a machine's replicated code can reach.
 *
 * <p>It starts at the constructors and the methods that Balsa calls, so a {@code main} or a
 * client's helper in the same class is not reported. A virtual call leads to each class that can
 * have an instance: those that reached code creates, that the machine holds, or that a sealed type
 * permits.
 *
 * <p>A second pass finds reads of {@link Configuration}. Correct machines read theirs to set up
 * storage and logs, so it skips logging, and enters a constructor only for a field that is read.
 */
@NullMarked
public final class CallScan {
  private static final Pattern ENTRY_POINT =
      Pattern.compile(
          "apply\\(Ljava/lang/Object;J\\).*|(onTime|nextDeadline|state|restoreState|canonicalState|migrations|aroundCommand)\\(.*");

  private static final Class<?> FIXED_CLOCK = Clock.fixed(Instant.EPOCH, ZoneOffset.UTC).getClass();

  /** Their methods, such as toString, usually serve only logs. */
  private static final Set<Class<?>> ROOT_CLASSES = Set.of(Object.class, Record.class, Enum.class);

  private record Site(Class<?> type, String signature) {}

  private final Class<?> machine;
  private final boolean seeksConfiguration;
  private final UserCode userCode;
  private final Warnings warnings;
  private final Map<Class<?>, Optional<ClassFile>> files = new LinkedHashMap<>();
  private final Set<Class<?>> instantiated = new LinkedHashSet<>();
  private final Set<Site> virtualCalls = new LinkedHashSet<>();
  private final Set<Site> reached = new LinkedHashSet<>();
  private final Deque<Site> pending = new ArrayDeque<>();
  private final List<Warning> zoneWarnings = new ArrayList<>();
  private final List<Warning> clockObjectWarnings = new ArrayList<>();

  /** Whether reached code creates a fixed clock, or one whose own code is scanned. */
  private boolean createsClock;

  /** A machine that calls {@code allowJdbcDates} starts only if the default zone is UTC. */
  private boolean isZoneEnforced;

  private CallScan(Class<?> machine, Warnings warnings, boolean seeksConfiguration) {
    this.seeksConfiguration = seeksConfiguration;
    this.machine = machine;
    this.userCode = new UserCode(machine);
    this.warnings = warnings;
  }

  /**
   * Adds a warning for each call in the machine and its source copies of earlier releases, and for
   * code that cannot be read. A kept jar is left out, or a release that removes such a call would
   * still be warned of it.
   */
  public static void scan(Object machine, Warnings warnings) {
    scanRelease(machine, warnings);
    if (machine instanceof StateMachine<?> owner && KeptJar.versionIn(owner) == 0) {
      TypedControl.find(owner).stream()
          .flatMap(control -> control.earlierReleases().stream())
          .forEach(copy -> scanRelease(copy, warnings));
    }
  }

  /** Never throws. */
  private static void scanRelease(Object machine, Warnings warnings) {
    CallScan scan = new CallScan(machine.getClass(), warnings, /* seeksConfiguration= */ false);
    try {
      scan.run(machine);
      new CallScan(machine.getClass(), warnings, /* seeksConfiguration= */ true).run(machine);
    } catch (RuntimeException | LinkageError e) {
      scan.onUnreadable(machine.getClass(), e);
    }
  }

  private void run(Object instance) {
    instantiated.add(machine);
    for (Class<?> type : supertypes(machine)) {
      for (String signature : methods(type).keySet()) {
        if (ENTRY_POINT.matcher(signature).matches()
            || (!seeksConfiguration && type == machine && signature.startsWith("<init>"))) {
          reach(machine, signature);
        }
      }
    }
    Set<Class<?>> heldClasses = userCode.classesHeldBy(instance);
    for (Class<?> held : heldClasses) {
      if (held.isHidden()) {
        followInjectedLambda(held);
      } else {
        instantiate(held);
      }
    }
    while (!pending.isEmpty()) {
      Site site = pending.remove();
      Method method = Objects.requireNonNull(methods(site.type).get(site.signature));
      List<Call> calls =
          seeksConfiguration
              ? method.statements().callsBeyondLogging(callee -> isLogHelper(callee, site.type))
              : method.calls();
      calls.forEach(call -> follow(site.type, method, call));
    }
    if (!isZoneEnforced) {
      zoneWarnings.forEach(warnings::add);
    }
    // A system clock that reached code creates is reported there.
    if (!createsClock || receivesClock(heldClasses)) {
      clockObjectWarnings.forEach(warnings::add);
    }
  }

  /** A constructor that gets a fixed clock in a test probably gets the system's in production. */
  private boolean receivesClock(Set<Class<?>> heldClasses) {
    return heldClasses.stream()
            .anyMatch(type -> isClock(type) && type != FIXED_CLOCK && !userCode.contains(type))
        || Arrays.stream(machine.getDeclaredConstructors())
            .flatMap(constructor -> Arrays.stream(constructor.getParameterTypes()))
            .anyMatch(CallScan::isClock);
  }

  private static boolean isClock(Class<?> type) {
    return InstantSource.class.isAssignableFrom(type);
  }

  private void follow(Class<?> type, Method method, Call call) {
    LocalInput input = LocalInput.of(call, method);
    if (input != null) {
      if (input.isConfiguration() == seeksConfiguration && !isHarmlessFile(input, method)) {
        report(type, method, call, input);
      }
      return;
    }
    Target target = call.target();
    isZoneEnforced |= target.name().equals("allowJdbcDates");
    Class<?> owner = load(target.owner(), type);
    // A call of Object.toString would lead to that of every class.
    if (owner == null || owner == Object.class) {
      return;
    }
    createsClock |=
        (isClock(owner) && target.name().matches("fixed|<init>"))
            || target.lambdaType().equals(InstantSource.class.getName());
    if (target.name().equals(ClassFile.READ)) {
      followField(owner, target.descriptor());
    } else if (target.isVirtual()) {
      dispatch(owner, target.signature());
    } else {
      if (target.name().equals("<init>")) {
        instantiate(owner);
      }
      reach(owner, target.signature());
    }
  }

  private boolean isLogHelper(Target callee, Class<?> caller) {
    Class<?> owner = callee.descriptor().endsWith(")V") ? load(callee.owner(), caller) : null;
    if (owner == null) {
      return false;
    }
    return supertypes(callee.isVirtual() && owner.isAssignableFrom(machine) ? machine : owner)
        .stream()
        .flatMap(type -> Stream.ofNullable(methods(type).get(callee.signature())))
        .limit(1)
        .anyMatch(method -> method.statements().isLogHelper());
  }

  private boolean isHarmlessFile(LocalInput input, Method method) {
    return input == LocalInput.FILE
        && (Configuration.ownsFiles(machine, userCode)
            || Configuration.readsResource(
                method, files.values().stream().flatMap(Optional::stream)));
  }

  private void followValueField(Class<?> owner, String field) {
    List<Class<?>> types = supertypes(owner).stream().filter(userCode::contains).toList();
    if (reached.add(new Site(owner, field))
        && types.stream().anyMatch(type -> Configuration.isValueField(type, field))) {
      for (Class<?> type : types) {
        for (Method method : methods(type).values()) {
          Configuration.initializing(method, field).forEach(call -> follow(type, method, call));
        }
      }
    }
  }

  private void followField(Class<?> owner, String field) {
    if (seeksConfiguration) {
      followValueField(owner, field);
      return;
    }
    for (Class<?> type : supertypes(owner)) {
      Method initializer = methods(type).get(StaticInitializer.SIGNATURE);
      if (initializer != null && reached.add(new Site(type, field))) {
        StaticInitializer.callsFor(initializer, field)
            .forEach(call -> follow(type, initializer, call));
      }
    }
  }

  private void dispatch(Class<?> owner, String signature) {
    if (!virtualCalls.add(new Site(owner, signature))) {
      return;
    }
    instantiate(owner); // a codec may create it
    instantiated.stream().filter(owner::isAssignableFrom).forEach(type -> reach(type, signature));
  }

  private void instantiate(Class<?> type) {
    // A method of the machine's superclass runs only if the machine does not override it.
    if (!userCode.contains(type) || type.isAssignableFrom(machine) || !instantiated.add(type)) {
      return;
    }
    for (Site call : virtualCalls) {
      if (call.type.isAssignableFrom(type)) {
        reach(type, call.signature);
      }
    }
    if (type.isSealed()) {
      Arrays.stream(type.getPermittedSubclasses()).forEach(this::instantiate);
    }
    if (type.isEnum()) {
      // A command can carry a constant that no code names.
      Arrays.stream(type.getFields())
          .filter(Field::isEnumConstant)
          .forEach(constant -> followField(type, constant.getName()));
    }
    if (type.isRecord()) {
      // Each member runs the canonical constructor when it decodes the record.
      Class<?>[] components =
          Arrays.stream(type.getRecordComponents())
              .map(RecordComponent::getType)
              .toArray(Class<?>[]::new);
      reach(type, signature("<init>", void.class, components));
    }
    if (!seeksConfiguration) {
      reachCallbacks(type);
    }
  }

  /** A library may call what overrides its methods, as a sort calls a comparator. */
  private void reachCallbacks(Class<?> type) {
    for (Class<?> parent : supertypes(type)) {
      if (!ROOT_CLASSES.contains(parent)
          && !userCode.contains(parent)
          && !AutoCloseable.class.isAssignableFrom(parent)) {
        for (var method : parent.getDeclaredMethods()) {
          reach(
              type,
              signature(method.getName(), method.getReturnType(), method.getParameterTypes()));
        }
      }
    }
  }

  /**
   * For {@code new Machine(Instant::now)}. A lambda has no class file, so it is followed only if it
   * is the one lambda of its type that its class passes to a new machine.
   */
  private void followInjectedLambda(Class<?> lambda) {
    Class<?> host = load(lambda.getName().replaceFirst("\\$\\$Lambda.*", ""), lambda);
    if (host == null) {
      return;
    }
    List<String> types = Arrays.stream(lambda.getInterfaces()).map(Class::getName).toList();
    Map<Target, Runnable> candidates = new LinkedHashMap<>();
    for (Method method : methods(host).values()) {
      if (method.calls().stream().anyMatch(this::createsMachine)) {
        for (Call call : method.calls()) {
          if (types.contains(call.target().lambdaType())) {
            candidates.put(call.target(), () -> follow(host, method, call));
          }
        }
      }
    }
    if (candidates.size() == 1) {
      candidates.values().forEach(Runnable::run);
    }
  }

  private boolean createsMachine(Call call) {
    return call.target().owner().equals(machine.getName()) && call.target().name().equals("<init>");
  }

  /** Queues the method that an object of this class runs for the signature. */
  private void reach(Class<?> type, String signature) {
    for (Class<?> declaring : supertypes(type)) {
      if (methods(declaring).containsKey(signature)) {
        Site site = new Site(declaring, signature);
        if (reached.add(site)) {
          pending.add(site);
        }
        return;
      }
    }
  }

  /** The class, its superclasses and then their interfaces, as the JVM looks for a method. */
  private static List<Class<?>> supertypes(Class<?> type) {
    List<Class<?>> types = new ArrayList<>();
    for (Class<?> each = type; each != null; each = each.getSuperclass()) {
      types.add(each);
    }
    for (int i = 0; i < types.size(); i++) {
      Collections.addAll(types, types.get(i).getInterfaces());
    }
    return types;
  }

  private static String signature(String name, Class<?> result, Class<?>[] parameters) {
    return name + MethodType.methodType(result, parameters).toMethodDescriptorString();
  }

  private static @Nullable Class<?> load(String name, Class<?> user) {
    try {
      return Class.forName(name, false, user.getClassLoader());
    } catch (ClassNotFoundException | LinkageError e) {
      return null; // an optional dependency, which the machine cannot call either
    }
  }

  private Map<String, Method> methods(Class<?> type) {
    return file(type).map(ClassFile::methods).orElse(Map.of());
  }

  private Optional<ClassFile> file(Class<?> type) {
    return files.computeIfAbsent(
        type, key -> userCode.contains(key) ? read(key) : Optional.empty());
  }

  private Optional<ClassFile> read(Class<?> type) {
    try (InputStream in =
        type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
      if (in == null) {
        throw new IOException("its class loader has no class file");
      }
      return Optional.of(new ClassFile(in.readAllBytes()));
    } catch (IOException | IllegalArgumentException e) {
      onUnreadable(type, e);
      return Optional.empty();
    }
  }

  private void onUnreadable(Class<?> type, Throwable cause) {
    warnings.add(
        new Warning(
            shortName(type.getName()) + " cannot be scanned",
            "Its calls to clocks, random numbers, the locale and the time zone are unknown: "
                + cause));
  }

  private void report(Class<?> type, Method method, Call call, LocalInput input) {
    String caller = display(type.getName(), method.name());
    String callee = display(call.target().owner(), call.target().name());
    String place =
        file(type).orElseThrow().sourceFile() + (call.line() == 0 ? "" : ":" + call.line());
    Consumer<Warning> sink =
        switch (input) {
          case ZONE -> zoneWarnings::add;
          case CLOCK_OBJECT -> clockObjectWarnings::add;
          default -> warnings::add;
        };
    sink.accept(
        Warning.ofFault(
            caller + " calls " + callee,
            "at %s.%s(%s)\n%s".formatted(type.getName(), method.name(), place, input.advice),
            caller,
            callee));
  }

  /** A lambda has the name of its enclosing method, because its own number changes with edits. */
  private static String display(String className, String method) {
    String name = method.replaceFirst("^lambda\\$([^$]+)\\$.*", "$1");
    return switch (name) {
      case "<init>", "new" -> "new " + shortName(className);
      case "<clinit>", "static" -> "the initializer of " + shortName(className);
      default -> shortName(className) + "." + name;
    };
  }

  /** An anonymous class has the name of its enclosing class. */
  private static String shortName(String className) {
    return className.replaceFirst("(\\$\\d+)+$", "").replaceFirst(".*[.$]\\d*(?=.)", "");
  }
}
