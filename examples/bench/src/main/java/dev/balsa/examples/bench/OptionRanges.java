// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Checks the values of options. */
@NullMarked
final class OptionRanges {
  private OptionRanges() {}

  static void require(CommandSpec spec, String option, double value, double min, double max) {
    if (!(value >= min && value <= max)) {
      throw new ParameterException(
          spec.commandLine(),
          "%s must be %s to %s, but is %s".formatted(option, text(min), text(max), text(value)));
    }
  }

  static void requireOutputFile(CommandSpec spec, String option, @Nullable Path file) {
    if (file != null && (Files.isDirectory(file) || !Files.isDirectory(file.resolveSibling(".")))) {
      throw new ParameterException(
          spec.commandLine(), option + " must be a file in an existing directory, but is " + file);
    }
  }

  /** The number without trailing zeros. */
  static String text(double number) {
    return String.format(Locale.ROOT, "%.3f", number).replaceFirst("\\.?0+$", "");
  }
}
