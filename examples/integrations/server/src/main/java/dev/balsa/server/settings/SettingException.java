// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import dev.balsa.raft.spi.InvalidOptionException;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Stops the start, and names the property to correct. */
@NullMarked
public final class SettingException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  public SettingException(String property, String problem) {
    super(property + ": " + problem);
  }

  public SettingException(String property, Exception cause) {
    super(
        property + ": " + (cause instanceof RuntimeException ? cause.getMessage() : cause), cause);
  }

  public static void require(boolean holds, String property, String problem) {
    if (!holds) {
      throw new SettingException(property, problem);
    }
  }

  /** Runs a step that depends on this property alone. */
  public static <T> T naming(String property, Callable<T> step) {
    try {
      return step.call();
    } catch (Exception e) {
      throw new SettingException(property, e);
    }
  }

  /**
   * Leaves range checks to the library, whose exceptions name the option that a property is called
   * after.
   */
  public static <T> T namingOption(String prefix, Supplier<T> step) {
    try {
      return step.get();
    } catch (SettingException e) {
      throw e;
    } catch (InvalidOptionException e) {
      throw new SettingException(
          Setting.named(prefix + e.option()).map(Setting::property).orElse(prefix), e);
    } catch (IllegalArgumentException e) {
      throw new SettingException(prefix, e);
    }
  }

  /**
   * As {@link #naming}, for a listen address. The library's remedy for an unprotected one names
   * methods.
   */
  public static <T> T namingPort(String property, String remedy, Callable<T> step) {
    try {
      return step.call();
    } catch (Exception e) {
      require(
          !(e instanceof InvalidOptionException invalid && invalid.option().equals("tls")),
          property,
          "is not a loopback address; " + remedy);
      throw new SettingException(property, e);
    }
  }
}
