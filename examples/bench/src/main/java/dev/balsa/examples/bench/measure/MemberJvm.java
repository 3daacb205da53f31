// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.measure;

import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.examples.kv.trial.Ports;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member in a JVM of its own, which answers each line on its input with a line. */
@NullMarked
public final class MemberJvm implements AutoCloseable {
  private final int id;
  private final Path log;
  private final Process process;
  private final BufferedReader answers;
  private final PrintStream questions;

  /**
   * Starts {@code main} with this JVM's options followed by {@code options}. Its arguments are the
   * id, the member's directory below {@code parent}, and {@code arguments}.
   */
  public MemberJvm(Class<?> main, int id, Path parent, List<String> options, List<String> arguments)
      throws IOException {
    this(main.getName(), System.getProperty("java.class.path"), id, parent, options, arguments);
  }

  /** The same for a main class on another class path. */
  public MemberJvm(
      String main,
      String classPath,
      int id,
      Path parent,
      List<String> options,
      List<String> arguments)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(options);
    command.addAll(List.of("-cp", classPath, main));
    command.addAll(List.of(String.valueOf(id), directory(parent, id).toString()));
    command.addAll(arguments);
    this.id = id;
    log = parent.resolve("m" + id + ".log");
    process = new ProcessBuilder(command).redirectError(log.toFile()).start();
    answers = process.inputReader(StandardCharsets.US_ASCII);
    questions = new PrintStream(process.getOutputStream(), true, StandardCharsets.US_ASCII);
  }

  /** The user's last {@code -Xmx} option, or else one for this many MiB. */
  public static String heapOption(int defaultMebibytes) {
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-Xmx"))
        .reduce("-Xmx" + defaultMebibytes + "m", (earlier, later) -> later);
  }

  /** The directory of a member. */
  public static Path directory(Path parent, int id) {
    return parent.resolve("m" + id);
  }

  /** Reserves loopback ports for members 1 to {@code count}, as {@code id=host:port}. */
  public static List<String> reserveAddresses(int count) {
    return reserveAddresses(count, 1);
  }

  /** The same, where each address is the first of {@code ports} consecutive ports. */
  public static List<String> reserveAddresses(int count, int ports) {
    return LongStream.rangeClosed(1, count)
        .mapToObj(id -> id + "=127.0.0.1:" + Ports.reserve(ports))
        .toList();
  }

  /** This JVM's class path. The jars of another release come first, and so hide this build's. */
  public static String classPath(@Nullable String release) {
    return (release == null ? "" : release + File.pathSeparator)
        + System.getProperty("java.class.path");
  }

  public Process process() {
    return process;
  }

  /** Sends the words as one line, without waiting for the answer. */
  public void send(Object... words) {
    questions.println(Arrays.stream(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }

  /** Waits for the next answer. */
  public String answer() throws IOException {
    String answer = answers.readLine();
    if (answer == null) {
      throw new BenchException("member " + id + " has ended; it said: " + Processes.tail(log, 12));
    }
    return answer;
  }

  /** Sends a question to a member that runs {@link Questions}, and waits for the answer. */
  public long ask(Object... words) throws IOException {
    send(words);
    return Long.parseLong(answer());
  }

  /** Kills it with SIGKILL. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
