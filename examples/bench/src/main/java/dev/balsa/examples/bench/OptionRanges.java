// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Range checks of numeric options. */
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

  /** The number without trailing zeros. */
  static String text(double number) {
    return String.format(Locale.ROOT, "%.3f", number).replaceFirst("\\.?0+$", "");
  }
}
