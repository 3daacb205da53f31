// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import dev.balsa.examples.kv.trial.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member on reserved ports that runs as a child of this JVM. Create it with a LocalCluster. */
@NullMarked
public final class MemberProcess extends Member {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

  /** A member that exits by itself may first have to start. */
  private static final Duration END_TIMEOUT = Duration.ofMinutes(2);

  private final Map<String, String> defaultEnvironment = new HashMap<>();
  private List<String> program;
  private volatile @Nullable Process process;

  MemberProcess(int number, String name, List<String> program, Path dataRoot, Path logRoot) {
    super(number, name, Ports.reserve(), Ports.reserve(), dataRoot, logRoot);
    this.program = program;
  }

  /** Sets the command that the next start runs, on the same ports and data directory. */
  public void use(List<String> program) {
    this.program = List.copyOf(program);
  }

  /** Sets an environment variable for the next start, unless this JVM has it already. */
  public void defaultEnvironment(String name, String value) {
    defaultEnvironment.put(name, value);
  }

  /** Starts the program with exactly these flags, and does not wait for it. */
  public Process start(List<String> flags) {
    if (isAlive()) {
      throw new LaunchException(name() + " is already running");
    }
    List<String> command = new ArrayList<>(program);
    command.addAll(flags);
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()));
    defaultEnvironment.forEach(builder.environment()::putIfAbsent);
    try {
      Files.createDirectories(dataDirectory().toAbsolutePath().getParent());
      Files.createDirectories(logFile().toAbsolutePath().getParent());
      process = builder.start();
    } catch (IOException e) {
      throw new LaunchException("cannot start " + name(), e);
    }
    return process();
  }

  private Process process() {
    Process last = process;
    if (last == null) {
      throw new LaunchException(name() + " was never started");
    }
    return last;
  }

  @Override
  public boolean isAlive() {
    return process != null && process().isAlive();
  }

  /** The pid of its last run. */
  public long pid() {
    return process().pid();
  }

  /** Sends SIGKILL if it runs, and waits for its end. */
  public void kill() {
    if (isAlive()) {
      process().destroyForcibly().onExit().join();
    }
  }

  public void killWithoutWaiting() {
    process().destroyForcibly();
  }

  /** Sends SIGTERM and returns the exit status. */
  public int stop() {
    signal("TERM");
    return awaitEnd(STOP_TIMEOUT);
  }

  public void pause() {
    signal("STOP");
  }

  public void resume() {
    signal("CONT");
  }

  /** Sends a signal by its name, such as {@code QUIT}. */
  public void signal(String signal) {
    // The pid of a process that has ended may belong to another process by now.
    if (!isAlive() || !Processes.signal(pid(), signal)) {
      throw new LaunchException("cannot send SIG" + signal + " to " + name() + ":\n" + logTail());
    }
  }

  /** Waits up to two minutes for its end and returns the exit status. */
  public int awaitEnd() {
    return awaitEnd(END_TIMEOUT);
  }

  private int awaitEnd(Duration timeout) {
    if (!Processes.await(timeout, () -> !isAlive())) {
      throw new LaunchException(name() + " does not end; the end of its log:\n" + logTail());
    }
    return process().exitValue();
  }

  /** The output of all its runs. */
  public String log() {
    return Processes.read(logFile());
  }

  /** The last 40 lines of its output. */
  public String logTail() {
    return Processes.tail(logFile(), 40);
  }
}
