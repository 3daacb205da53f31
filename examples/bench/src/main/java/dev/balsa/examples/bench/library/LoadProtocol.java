// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.measure.Measurement;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * The lines between the benchmark and a member process: each line of input requests a load, and a
 * line of output reports it. The peers run this class too, on class paths without Balsa.
 */
@NullMarked
public final class LoadProtocol {
  /** The answer of a member that does not take this load. */
  static final String FOLLOWS = "follows";

  private LoadProtocol() {}

  /** Starts a member and answers until the input ends or an exception occurs; then exits. */
  public static void serve(Callable<Proposer> start) {
    PrintStream answers = System.out;
    System.setOut(System.err); // what a library prints must not be taken for an answer
    try {
      Proposer member = start.call();
      BufferedReader in =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        answers.println(measure(member, line.split(" ", -1)));
      }
    } catch (Throwable e) {
      exit(e);
    }
    System.exit(0);
  }

  static void exit(Throwable failure) {
    failure.printStackTrace(System.err);
    System.err.println(failure); // last in the log, which is what the benchmark reports
    System.exit(1);
  }

  static String question(Variant variant, int outstanding, int payloadBytes, Duration time) {
    return outstanding + " " + payloadBytes + " " + time.toMillis() + " " + variant;
  }

  private static String measure(Proposer member, String[] question) throws InterruptedException {
    Variant variant = Variant.parse(question[3]);
    var request = member.request(variant.mode());
    if (request == null) {
      return FOLLOWS;
    }
    Duration time = Duration.ofMillis(Long.parseLong(question[2]));
    CompletableFuture<?> scans =
        variant.hasScan()
            ? eachSecond(member.scan(), time)
            : CompletableFuture.completedFuture(true);
    Measurement measured =
        new ProposalLoad(request, Integer.parseInt(question[1]))
            .run(Integer.parseInt(question[0]), time);
    scans.join();
    return String.format(
        Locale.ROOT,
        "%f %f %f %d",
        measured.operationsPerSecond(),
        measured.p50Micros(),
        measured.p99Micros(),
        measured.errors());
  }

  /** Starts the task a quarter into each second, so that it ends within that second. */
  private static CompletableFuture<?> eachSecond(Runnable task, Duration time) {
    return CompletableFuture.allOf(
        LongStream.iterate(250, millis -> millis < time.toMillis(), millis -> millis + 1000)
            .mapToObj(millis -> CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS))
            .map(later -> CompletableFuture.runAsync(task, later))
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Parses an answer other than {@link #FOLLOWS}.
   *
   * @param cpuSeconds what all members together used during the load
   */
  static Measurement measurement(String answer, Duration time, double cpuSeconds) {
    String[] figures = answer.split(" ", -1);
    double perSecond = Double.parseDouble(figures[0]);
    return new Measurement(
        perSecond,
        Double.parseDouble(figures[1]),
        Double.parseDouble(figures[2]),
        Long.parseLong(figures[3]),
        cpuSeconds * 100_000 / (perSecond * time.toMillis() / 1e3),
        Double.NaN);
  }
}
