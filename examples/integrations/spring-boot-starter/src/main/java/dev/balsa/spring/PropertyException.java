// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.spi.InvalidOptionException;
import java.lang.reflect.RecordComponent;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Stops the start, and names the property to correct. */
@NullMarked
final class PropertyException extends RuntimeException {
  private static final long serialVersionUID = 1;

  PropertyException(String property, String problem) {
    super(property + ": " + problem);
  }

  PropertyException(String property, Exception cause) {
    super(
        property + ": " + (cause instanceof RuntimeException ? cause.getMessage() : cause), cause);
  }

  static void require(boolean holds, String property, String problem) {
    if (!holds) {
      throw new PropertyException(property, problem);
    }
  }

  /** Runs a step that depends on this property alone. */
  static <T> T naming(String property, Callable<T> step) {
    try {
      return step.call();
    } catch (Exception e) {
      throw new PropertyException(property, e);
    }
  }

  /**
   * Leaves range checks to the library, whose exceptions name the option that a property is called
   * after.
   */
  static <T> T namingOption(String prefix, Record section, Supplier<T> step) {
    try {
      return step.get();
    } catch (InvalidOptionException e) {
      boolean isProperty =
          Stream.of(section.getClass().getRecordComponents())
              .map(RecordComponent::getName)
              .anyMatch(e.option()::equals);
      throw new PropertyException(
          isProperty ? prefix + "." + PropertyNames.dashed(e.option()) : prefix, e);
    } catch (IllegalArgumentException e) {
      throw new PropertyException(prefix, e);
    }
  }

  /**
   * As {@link #naming}, for a listen address. The library's remedy for an unprotected one names
   * methods.
   */
  static <T> T namingPort(String property, String prefix, Callable<T> step) {
    try {
      return step.call();
    } catch (Exception e) {
      require(
          !(e instanceof InvalidOptionException invalid && invalid.option().equals("tls")),
          property,
          "is not a loopback address; set %1$s.ssl-bundle, or %1$s.plaintext=true on a trusted network"
              .formatted(prefix));
      throw new PropertyException(property, e);
    }
  }

  /** Makes Boot print the message in place of a stack trace. */
  static final class Analyzer extends AbstractFailureAnalyzer<PropertyException> {
    @Override
    protected FailureAnalysis analyze(Throwable root, PropertyException cause) {
      return new FailureAnalysis(
          cause.getMessage(), "Correct the property and start again.", cause);
    }
  }
}
