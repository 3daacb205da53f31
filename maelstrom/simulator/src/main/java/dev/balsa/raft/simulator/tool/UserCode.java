// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.spi.StateMachine;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A user's class that is to be simulated: a {@link Service}, a {@link ShardedService}, or a {@link
 * StateMachine} alone. It has a constructor without parameters, and need not be public.
 */
record UserCode(Constructor<?> constructor, boolean hasPreset) {
  /**
   * Finds a class.
   *
   * @param classPath as {@code java -cp} takes it; empty for what this program itself runs from
   * @throws IllegalArgumentException if there is no such class, or it is none of these
   */
  static UserCode load(String classPath, String className, boolean hasPreset) throws IOException {
    // Never closed: its classes are loaded as the simulation goes on.
    ClassLoader loader = new URLClassLoader(urls(classPath), UserCode.class.getClassLoader());
    try {
      Class<?> found = Class.forName(className, true, loader);
      if (!Service.class.isAssignableFrom(found)
          && !ShardedService.class.isAssignableFrom(found)
          && !StateMachine.class.isAssignableFrom(found)) {
        throw new IllegalArgumentException(
            className
                + " is neither a "
                + Service.class.getName()
                + " nor a "
                + StateMachine.class.getName()
                + " nor a "
                + ShardedService.class.getName());
      }
      Constructor<?> constructor = found.getDeclaredConstructor();
      constructor.setAccessible(true);
      return new UserCode(constructor, hasPreset);
    } catch (ClassNotFoundException e) {
      throw new IllegalArgumentException("there is no class " + className + "; see --classpath", e);
    } catch (NoSuchMethodException e) {
      throw new IllegalArgumentException(className + " has no constructor without parameters", e);
    } catch (LinkageError e) {
      throw new IllegalArgumentException(className + " cannot be loaded: " + e, e);
    }
  }

  private static URL[] urls(String classPath) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (String part : classPath.split(File.pathSeparator)) {
      if (part.endsWith("*")) {
        Path directory = Path.of(part.substring(0, part.length() - 1));
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(directory, "*.jar")) {
          for (Path jar : jars) {
            urls.add(jar.toUri().toURL());
          }
        }
      } else if (!part.isEmpty()) {
        urls.add(Path.of(part).toUri().toURL());
      }
    }
    return urls.toArray(URL[]::new);
  }

  /** A simulation of it. A state machine alone is given commands of a few bytes, each another. */
  @SuppressWarnings("unchecked") // what it works with is between the class and itself
  Simulation<Object> simulation() {
    Simulation<Object> simulation =
        isService()
            ? Simulation.of((Service<StateMachine<Object>, Object, Object, Object>) make())
            : Simulation.of(() -> (StateMachine<Object>) make());
    return hasPreset ? simulation.preset() : simulation;
  }

  boolean isSharded() {
    return ShardedService.class.isAssignableFrom(constructor.getDeclaringClass());
  }

  ShardedSimulation<?> sharded() {
    ShardedSimulation<?> simulation = ShardedSimulation.of((ShardedService<?, ?, ?>) make());
    return hasPreset ? simulation.preset() : simulation;
  }

  private boolean isService() {
    return Service.class.isAssignableFrom(constructor.getDeclaringClass());
  }

  /** What {@link Simulation#of} is given in a program's source. */
  String source() {
    return isService() || isSharded() ? "new " + name() + "()" : name() + "::new";
  }

  String packageName() {
    return constructor.getDeclaringClass().getPackageName();
  }

  private Object make() {
    try {
      return constructor.newInstance();
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("the constructor of " + name() + " failed", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(name() + " cannot be made", e);
    }
  }

  private String name() {
    return constructor.getDeclaringClass().getCanonicalName();
  }
}
