// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Calls a method that one release exports and another does not, for a program that runs on both.
 */
public final class Unexported {
  private Unexported() {}

  /** Calls the target's public method with this name, whose parameters are longs or paths. */
  public static Object call(Object target, String method, Object... arguments) {
    Class<?>[] types =
        Stream.of(arguments)
            .map(each -> each instanceof Path ? Path.class : long.class)
            .toArray(Class<?>[]::new);
    try {
      return target.getClass().getMethod(method, types).invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
