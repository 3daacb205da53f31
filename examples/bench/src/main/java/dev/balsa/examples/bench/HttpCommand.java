// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.http.HttpBenchmark;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Compares plain HTTP with gRPC. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "http",
    description =
        "Calls one member without TLS, in turns with plain HTTP and with gRPC and JSON. Prints the member's CPU time per call.",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    versionProvider = Bench.Version.class)
final class HttpCommand implements Callable<Integer> {
  @Option(names = "--clients", defaultValue = "16", description = "The calls in flight.")
  private int clients;

  @Option(
      names = "--warm-up",
      defaultValue = "10",
      description = "Rounds of 4 s that do not count.")
  private int warmUp;

  @Option(names = "--rounds", defaultValue = "11", description = "Rounds of 4 s that count.")
  private int rounds;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws Exception {
    OptionRanges.require(spec, "--clients", clients, 1, 512);
    OptionRanges.require(spec, "--warm-up", warmUp, 0, 1_000);
    OptionRanges.require(spec, "--rounds", rounds, 1, 1_000);
    try (Scratch scratch = Scratch.in(null)) {
      new HttpBenchmark(clients, warmUp, rounds).run(scratch.path(), spec.commandLine().getOut());
    }
    return 0;
  }
}
