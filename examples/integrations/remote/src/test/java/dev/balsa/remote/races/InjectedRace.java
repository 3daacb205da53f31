// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import javax.tools.ToolProvider;

/** Edits that each break one ordering of {@code SHARED-STATE.md}, and that the search must find. */
enum InjectedRace {
  /** A runner sets its sleep flag after its last look for work. */
  SLEEP_FLAG(
      Scenario.WAKE_UPS,
      "waits for a timer",
      "raft-core/src/main/java/dev/balsa/raft/node/threads/AgentRunner.java",
      Map.of(
          "isSleeping = true;", "",
          "long due = agent.dueNanos();", "isSleeping = true; long due = agent.dueNanos();")),

  /** A signal acts, and then clears its flag. */
  SIGNAL(
      Scenario.INBOX,
      "waits for a timer",
      "raft-core/src/main/java/dev/balsa/raft/node/sched/Signal.java",
      Map.of("isRaised.set(false);", "", "action.run();", "action.run(); isRaised.set(false);")),

  /** A caller looks whether the inbox is closed before it queues its request. */
  INBOX(
      Scenario.INBOX,
      "never ends",
      "raft-core/src/main/java/dev/balsa/raft/node/request/RequestInbox.java",
      Map.of(
          "arrived.add(request);", "boolean wasClosed = isClosed; arrived.add(request);",
          "if (isClosed) {", "if (wasClosed) {")),

  /** Two readers of the WAL can take the same buffer. */
  READ_BUFFER(
      Scenario.WAL,
      "thrown",
      "raft-storage-wal/src/main/java/dev/balsa/raft/wal/log/EntryReader.java",
      Map.of("free.getAndSet(NONE);", "free.get(); free.set(NONE);")),

  /** The remote client trusts Netty to run every task that it has not rejected. */
  LOST_TASK(
      Scenario.CLIENT,
      "never ends",
      "examples/integrations/remote/src/main/java/dev/balsa/remote/common/Wire.java",
      Map.of("return !loop.isShutdown();", "return true;"));

  final Scenario scenario;
  private final String symptom;
  private final String file;

  @SuppressWarnings("ImmutableEnumChecker") // Map.of is immutable
  private final Map<String, String> edits;

  InjectedRace(Scenario scenario, String symptom, String file, Map<String, String> edits) {
    this.scenario = scenario;
    this.symptom = symptom;
    this.file = file;
    this.edits = edits;
  }

  boolean causes(String fault) {
    return fault.contains(symptom);
  }

  /** Returns the source file of the checkout {@code root} with the race in it. */
  String editedSource(Path root) throws IOException {
    String source = Files.readString(root.resolve(file));
    // From the end of the file, so that no edit sees the text of another.
    Map<Integer, String> positions = new TreeMap<>(Comparator.reverseOrder());
    for (String text : edits.keySet()) {
      int position = source.indexOf(text);
      if (position < 0 || position != source.lastIndexOf(text)) {
        throw new IllegalStateException(
            file + " must contain '" + text + "' exactly once; update InjectedRace." + name());
      }
      positions.put(position, text);
    }
    StringBuilder edited = new StringBuilder(source);
    positions.forEach(
        (position, text) -> edited.replace(position, position + text.length(), edits.get(text)));
    return edited.toString();
  }

  void compile(Path root, Path output) throws IOException {
    Path source =
        Files.writeString(output.resolve(Path.of(file).getFileName()), editedSource(root));
    String[] arguments = {"-proc:none", "-d", output.toString(), source.toString()};
    if (ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments) != 0) {
      throw new IllegalStateException("InjectedRace." + name() + " does not compile; update it");
    }
  }
}
