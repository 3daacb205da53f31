// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/** A text file of requests, each with the answer that it must get from every later build. */
final class Answers {
  private static final String ARROW = " -> ";

  private final Path file;
  private final Map<String, String> answers = new LinkedHashMap<>();

  /** Reads the file, if it exists. */
  Answers(Path file) throws IOException {
    this.file = file;
    if (Files.exists(file)) {
      for (String line : Files.readAllLines(file)) {
        String[] parts = line.split(ARROW, 2);
        answers.put(parts[0], parts[1]);
      }
    }
  }

  /** Sends a request, and stores its answer, which must match a regular expression. */
  void record(ServiceMember member, String request, String pattern) {
    String answer = member.call(request);
    assertThat(answer).as("%s: %s", member, request).matches(pattern);
    put(request, answer);
  }

  /** Replaces any earlier answer to this request. */
  void put(String request, String answer) {
    answers.put(request, answer);
    try {
      Files.write(file, answers.keySet().stream().map(each -> each + ARROW + get(each)).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String get(String request) {
    return Objects.requireNonNull(answers.get(request), () -> file + " lacks " + request);
  }

  void verify(ServiceMember member) {
    // The first leader of the working tree lifts an older group, some time after its election.
    answers.replaceAll((request, answer) -> isLevel(request) ? lifted(answer) : answer);
    answers.keySet().stream()
        .filter(Answers::isLevel)
        .forEach(request -> ShardService.await(member, request, get(request)));
    verify(member.toString(), member::call);
  }

  private static boolean isLevel(String request) {
    return request.startsWith("level ");
  }

  private static String lifted(String level) {
    return "" + Math.max(Integer.parseInt(level), Build.LOWEST_LEVEL);
  }

  void verify(String name, UnaryOperator<String> call) {
    assertThat(answers).as("%s", file).isNotEmpty();
    answers.forEach(
        (request, answer) ->
            assertThat(call.apply(request)).as("%s: %s", name, request).isEqualTo(answer));
  }
}
