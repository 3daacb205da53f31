// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.shard.ShardException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The side of ServiceMember's protocol that a program speaks. */
final class Requests {
  private final InputStream in;
  private final PrintStream out;

  Requests(InputStream in, PrintStream out) {
    this.in = in;
    this.out = out;
  }

  /** Answers each line of the input with one line, until the input ends. */
  void serve(Function<String[], Object> answers) throws IOException {
    BufferedReader input = new BufferedReader(new InputStreamReader(in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ", -1);
      try {
        // With a limit, a call that hangs fails the test by its name.
        out.println(
            CompletableFuture.supplyAsync(() -> answers.apply(words))
                .orTimeout(150, TimeUnit.SECONDS)
                .join());
      } catch (CompletionException e) {
        Throwable cause = e.getCause();
        boolean mayRepeat =
            cause instanceof RefusedException
                || cause instanceof OutcomeUnknownException
                || cause instanceof ShardException;
        out.println((mayRepeat ? "retry: " : "") + cause.toString().replace('\n', ' '));
      }
    }
  }

  static long number(String[] words, int position) {
    return Long.parseLong(words[position]);
  }

  static String ok(CompletableFuture<?> call) {
    call.join();
    return "ok";
  }

  /** Does not wait for the call. The test waits for its effect. */
  static String begun(CompletableFuture<?> call) {
    return call.isDone() ? ok(call) : "ok";
  }
}
