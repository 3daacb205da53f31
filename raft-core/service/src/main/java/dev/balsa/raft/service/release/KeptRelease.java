// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of {@code runPreviousRelease}: finds the kept release of a machine's class, and creates
 * its machine. Immutable.
 */
@NullMarked
public final class KeptRelease {
  private static final Logger LOG = LoggerFactory.getLogger(KeptRelease.class);

  /** One loader for all shards and simulated members. Empty in a first release. */
  private static final ClassValue<Optional<KeptLoader>> LOADERS =
      new ClassValue<>() {
        @Override
        protected Optional<KeptLoader> computeValue(Class<?> machine) {
          try {
            return findPrevious(machine);
          } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
          }
        }
      };

  private static final ClassValue<String> HASHES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> machine) {
          try {
            return machine.getClassLoader() instanceof KeptLoader kept
                ? kept.hash
                : hashOfJar(locationOf(machine));
          } catch (IOException | URISyntaxException | IllegalArgumentException e) {
            LOG.warn("cannot read the jar of {}", machine.getName(), e);
            return "";
          }
        }
      };

  /** Code of a release. */
  public interface Action<T extends @Nullable Object, E extends Exception> {
    T run() throws E;
  }

  private final Class<?> machine;
  private final List<Object> arguments;

  /** Null in a first release, and in a kept one, which has lost its own previous release. */
  private final @Nullable KeptLoader previous;

  /**
   * Reads the machine's jar and its kept release, once for each class.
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
    // Now, because a later deploy may overwrite the jar of the running process.
    var unused = hashOf(machine);
    if (machine.getClassLoader() instanceof KeptLoader) {
      previous = null;
    } else {
      requireKeepable();
      previous = LOADERS.get(machine).orElse(null);
    }
  }

  /** The class path may also have the file of another service, whose API this one uses. */
  private static Optional<KeptLoader> findPrevious(Class<?> machine) throws IOException {
    ClassLoader loader = machine.getClassLoader();
    String path = pathOf(machine.getName());
    String ownRoot = KeptLoader.rootOf(loader.getResource(path), path);
    for (URL url : Collections.list(loader.getResources(ReleaseFile.NAME))) {
      URLConnection connection = url.openConnection();
      connection.setUseCaches(false); // a cached jar would stay open
      try (InputStream in = connection.getInputStream()) {
        ReleaseFile file = ReleaseFile.read(in);
        if (KeptLoader.rootOf(url, ReleaseFile.NAME).equals(ownRoot)
            || Stream.<Class<?>>iterate(machine, Objects::nonNull, Class::getSuperclass)
                .filter(type -> !Modifier.isAbstract(type.getModifiers()))
                .anyMatch(type -> file.content.files.containsKey(pathOf(type.getName())))) {
          return Optional.of(new KeptLoader(file, url, loader));
        }
      }
    }
    return Optional.empty();
  }

  /** The lowest version at which the machine's own code runs. */
  public int firstVersion() {
    if (machine.getClassLoader() instanceof KeptLoader kept) {
      return kept.firstVersion;
    }
    return previous == null ? 1 : previous.version + 1;
  }

  /** The hash of the release that has this class; empty if that is in no jar, as in an IDE. */
  public static String hashOf(Class<?> machine) {
    return HASHES.get(machine);
  }

  private static @Nullable URL locationOf(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    return source == null ? null : source.getLocation();
  }

  private static String hashOfJar(@Nullable URL location) throws IOException, URISyntaxException {
    if (location == null) {
      return "";
    } else if (location.openConnection() instanceof JarURLConnection nested) {
      nested.setUseCaches(false); // closing a shared jar would break its other readers
      try (ZipFile jar = nested.getJarFile()) {
        return ReleaseContent.of(jar, Objects.toString(nested.getEntryName(), "")).hash();
      }
    } else if (location.getProtocol().equals("file")
        && Files.isRegularFile(Path.of(location.toURI()))) {
      try (ZipFile jar = new ZipFile(Path.of(location.toURI()).toFile())) {
        return ReleaseContent.of(jar, "").hash();
      }
    }
    return "";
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
    return !ReleaseContent.isLibrary(path)
        && (isBesideMachine(type)
            || path.startsWith(DeployedJar.domainOf(pathOf(machine.getName()))));
  }

  private boolean isBesideMachine(Class<?> type) {
    URL location = locationOf(type);
    return location != null && location.toString().equals(String.valueOf(locationOf(machine)));
  }

  /** A new machine of the previous release; null if there is none. */
  public @Nullable Object newMachine() {
    KeptLoader loader = previous;
    if (loader == null) {
      return null;
    }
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
