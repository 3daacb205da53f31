// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.release.ReleaseId;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code runPreviousRelease}: finds the kept release of a machine's class, and creates
 * its machine. Immutable.
 */
@NullMarked
public final class KeptRelease {
  /** Code of a release. */
  public interface Action<T extends @Nullable Object, E extends Exception> {
    T run() throws E;
  }

  private final Class<?> machine;
  private final List<Object> arguments;

  private final RunningBuild build;

  /**
   * Hashes the machine's jars and reads its kept release, once for each class.
   *
   * @throws IllegalArgumentException if the next release could not create this machine
   */
  public KeptRelease(Class<?> machine, Object... arguments) {
    if (Stream.of(arguments).anyMatch(Objects::isNull)) {
      throw new IllegalArgumentException(
          "runPreviousRelease takes no null, because it matches arguments by their types");
    }
    this.machine = machine;
    this.arguments = List.of(arguments);
    if (!(machine.getClassLoader() instanceof KeptLoader)) {
      requireKeepable();
    }
    build = RunningBuild.of(machine);
  }

  /** The lowest version at which the machine's own code runs. */
  public int firstVersion() {
    return build.firstVersion;
  }

  /** Whether the build carries a previous release. */
  public boolean hasPrevious() {
    return build.previous != null;
  }

  /** The release that runs at this application version; null if the build has no code for it. */
  public @Nullable ReleaseId idAt(int version) {
    if (version >= build.firstVersion) {
      return build.id;
    }
    return build.previous == null || version < build.previous.firstVersion
        ? null
        : build.previous.id;
  }

  /** The release that has this machine's class. */
  public static ReleaseId idOf(Class<?> machine) {
    return RunningBuild.of(machine).id;
  }

  private static @Nullable URL locationOf(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    return source == null ? null : source.getLocation();
  }

  /** Whether this object is of a kept release. */
  public static boolean isKept(Object machine) {
    return machine.getClass().getClassLoader() instanceof KeptLoader;
  }

  /**
   * Runs a machine's code. For a kept one, libraries that load classes by name, such as Jackson,
   * then find those of its release.
   */
  public static <T extends @Nullable Object, E extends Exception> T call(
      Object machine, Action<T, E> action) throws E {
    return isKept(machine) ? callIn(machine.getClass().getClassLoader(), action) : action.run();
  }

  private static <T extends @Nullable Object, E extends Exception> T callIn(
      ClassLoader loader, Action<T, E> action) throws E {
    ClassLoader outer = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      return action.run();
    } finally {
      Thread.currentThread().setContextClassLoader(outer);
    }
  }

  static String pathOf(String className) {
    return className.replace('.', '/') + ".class";
  }

  /** Each release has its own copy of the team's classes, so no object of one can be passed. */
  private void requireKeepable() {
    String remedy =
        ", which is the team's own class, so the next release could not create this one. Create that object in the constructor, or pass a type of the JDK or of a library. A library that is shaded into the machine's jar counts as the team's own";
    for (Object argument : arguments) {
      Class<?> type = argument.getClass();
      if (!type.isSynthetic() && isOwn(type) && isBesideMachine(type)) {
        throw new IllegalArgumentException("runPreviousRelease got a " + type.getName() + remedy);
      }
    }
    // A test's subclass need not be kept.
    if (!machine.isAnonymousClass()) {
      List<Optional<Class<?>>> ownParameters =
          Stream.of(machine.getDeclaredConstructors())
              .map(each -> Stream.of(each.getParameterTypes()).filter(this::isOwn).findFirst())
              .toList();
      if (ownParameters.stream().allMatch(Optional::isPresent)) {
        throw new IllegalArgumentException(
            "the constructor of %s takes a %s%s"
                .formatted(
                    machine.getName(), ownParameters.get(0).orElseThrow().getName(), remedy));
      }
    }
  }

  private boolean isOwn(Class<?> type) {
    String path = pathOf(type.getName());
    return !SharedCode.isShared(path)
        && SharedCode.dependencyOf(path).isEmpty()
        && (isBesideMachine(type)
            || path.startsWith(SharedCode.domainOf(pathOf(machine.getName()))));
  }

  private boolean isBesideMachine(Class<?> type) {
    URL location = locationOf(type);
    return location != null && location.toString().equals(String.valueOf(locationOf(machine)));
  }

  /**
   * A new machine of the previous release, which must {@link #hasPrevious exist}.
   *
   * @param directory where its jars are unpacked; null for a temporary one
   */
  public Object newMachine(@Nullable Path directory) throws IOException {
    KeptLoader loader = build.loader(directory);
    Class<?> kept = machine;
    while (kept != null && !loader.has(kept.getName())) {
      kept = kept.getSuperclass();
    }
    if (kept == null) {
      throw new IllegalArgumentException(
          "%s has no class %s; give the machine the name that it has in the deployed release, or keep this service's jar"
              .formatted(ReleaseFile.NAME, machine.getName()));
    }
    String name = kept.getName();
    try {
      return callIn(loader, () -> create(Class.forName(name, false, loader)));
    } catch (ReflectiveOperationException | LinkageError e) {
      Throwable cause = e instanceof InvocationTargetException thrown ? thrown.getCause() : e;
      throw new IllegalArgumentException(
          "cannot create the previous release's %s, which runs with this release's libraries: %s"
              .formatted(name, cause),
          cause);
    }
  }

  /** Uses the constructor that takes the most of the arguments. */
  private Object create(Class<?> type) throws ReflectiveOperationException {
    List<Constructor<?>> all = new ArrayList<>(List.of(type.getDeclaredConstructors()));
    // The JVM lists them in any order, and all members must choose the same.
    all.sort(
        Comparator.<Constructor<?>>comparingInt(each -> -each.getParameterCount())
            .thenComparing(Constructor::toString));
    for (Constructor<?> constructor : all) {
      List<Object> left = new ArrayList<>(arguments);
      List<Object> values = new ArrayList<>();
      for (Class<?> parameter : constructor.getParameterTypes()) {
        Class<?> boxed = MethodType.methodType(parameter).wrap().returnType();
        IntStream.range(0, left.size())
            .filter(index -> boxed.isInstance(left.get(index)))
            .findFirst()
            .ifPresent(index -> values.add(left.remove(index)));
      }
      if (values.size() == constructor.getParameterCount()) {
        constructor.setAccessible(true);
        return constructor.newInstance(values.toArray());
      }
    }
    throw new IllegalArgumentException(
        "runPreviousRelease got %s, which fit no constructor of the previous release: %s; pass what that release needs"
            .formatted(arguments.stream().map(each -> each.getClass().getName()).toList(), all));
  }
}
