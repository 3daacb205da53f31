// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import java.util.Arrays;

/**
 * Calls a method that one release exports and another does not, for a program that runs on both.
 */
public final class Unexported {
  private Unexported() {}

  /** Calls the target's public method with this name, whose parameters are all {@code long}. */
  public static Object call(Object target, String method, Long... arguments) {
    Class<?>[] types = new Class<?>[arguments.length];
    Arrays.fill(types, long.class);
    try {
      return target.getClass().getMethod(method, types).invoke(target, (Object[]) arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
