// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.Spread;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Options and output of the benchmarks that compare sizes: a row per figure, a column per size. */
@NullMarked
final class SizeReport {
  /** A benchmark that writes below a directory and adds its samples to the figures. */
  interface Benchmark {
    void run(Path directory, Figures figures) throws IOException, InterruptedException;
  }

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where the members write; their files are removed afterwards. Default: the temporary directory.")
  private @Nullable Path directory;

  @Option(names = "--json", description = "Print one JSON object per figure and size.")
  private boolean json;

  /** Refuses an option's value that is out of range. */
  static void requireRange(CommandSpec command, String option, int value, int least, int most) {
    if (value < least || value > most) {
      throw new ParameterException(
          command.commandLine(), option + " must be " + least + " to " + most + ", not " + value);
    }
  }

  void run(CommandSpec command, List<Integer> sizes, Benchmark benchmark)
      throws IOException, InterruptedException {
    if (Set.copyOf(sizes).size() < sizes.size()) {
      throw new ParameterException(command.commandLine(), "give each size once, not " + sizes);
    }
    Figures figures = new Figures();
    try (Scratch scratch = Scratch.in(directory)) {
      benchmark.run(scratch.path(), figures);
    } finally {
      // Also after a failure: what was measured before it took minutes.
      PrintWriter out = command.commandLine().getOut();
      if (json) {
        printJson(out, command.name(), sizes, figures);
      } else if (!figures.names().isEmpty()) {
        printTable(out, command.name(), sizes, figures);
      }
      out.flush();
    }
  }

  private static void printJson(
      PrintWriter out, String bench, List<Integer> sizes, Figures figures) {
    for (String name : figures.names()) {
      for (int size : sizes) {
        out.printf(
            Locale.ROOT,
            "{\"bench\":\"%s\",\"figure\":\"%s\",\"size\":%d,\"value\":%s}%n",
            bench,
            name,
            size,
            JsonReport.number(figures.median(name, size)));
      }
    }
  }

  private static void printTable(
      PrintWriter out, String bench, List<Integer> sizes, Figures figures) {
    out.printf("%-52s", bench);
    sizes.forEach(size -> out.printf("%11s", size));
    out.printf("%12s  %s%n", "last/first", "range at the last size");
    for (String name : figures.names()) {
      out.printf("%-52s", name);
      sizes.forEach(size -> out.printf("%11s", cell(figures.median(name, size))));
      Spread last = figures.spread(name, sizes.get(sizes.size() - 1));
      out.printf("%12s", Ratios.text(last.median() / figures.median(name, sizes.get(0))));
      out.printf("  %s to %s%n", cell(last.least()), cell(last.most()));
    }
  }

  private static String cell(double figure) {
    return String.format(Locale.ROOT, "%.2f", figure);
  }
}
