// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The file {@code DIR/cluster} of {@code balsa-cluster}: one setting per line, as {@code key
 * value}. The format is released, so keys must not change.
 *
 * @param founders how many members founded the cluster
 * @param clientPort the client port of member 1
 * @param peerPort the peer port of member 1
 * @param highest the highest member number ever used; numbers are not reused
 * @param removed the numbers of removed members
 * @param flags given to every member
 */
@NullMarked
record ClusterSettings(
    int founders,
    int clientPort,
    int peerPort,
    int highest,
    List<Integer> removed,
    List<String> flags) {
  static final int PORT_STEP = 10;
  static final int MAX_PORT = 65_535;

  /** The value of up to nine decimal digits, or -1 for any other text. */
  static int number(String text) {
    return text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
  }

  static Optional<ClusterSettings> load(Path directory) {
    Path file = directory.resolve("cluster");
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    int founders = -1;
    int clientPort = -1;
    int peerPort = -1;
    String highest = "";
    List<Integer> removed = new ArrayList<>();
    List<String> flags = new ArrayList<>();
    for (String line : Processes.read(file).lines().toList()) {
      String[] words = line.strip().split("[ \t]+", 2);
      String value = words.length > 1 ? words[1] : "";
      switch (words[0]) {
        case "members" -> founders = number(value);
        case "client-port" -> clientPort = number(value);
        case "peer-port" -> peerPort = number(value);
        case "highest" -> highest = value;
        case "removed" -> Stream.of(value.split(" +")).forEach(word -> removed.add(number(word)));
        case "flag" -> flags.add(value);
        default ->
            throw new LaunchException(
                "%s has a line that this version does not know: '%s %s'; restore or remove that file"
                    .formatted(file, words[0], value));
      }
    }
    int last = highest.isEmpty() ? founders : number(highest);
    if (IntStream.of(founders, clientPort, peerPort, last).anyMatch(n -> n < 0 || n > MAX_PORT)) {
      throw new LaunchException(
          file
              + " is damaged; it should hold: members COUNT, client-port PORT, peer-port PORT, a line each");
    }
    return Optional.of(new ClusterSettings(founders, clientPort, peerPort, last, removed, flags));
  }

  void save(Path directory) {
    StringBuilder text = new StringBuilder();
    text.append(
        "members %s\nclient-port %s\npeer-port %s\n".formatted(founders, clientPort, peerPort));
    if (highest != founders) {
      text.append("highest ").append(highest).append('\n');
    }
    removed.forEach(number -> text.append("removed ").append(number).append('\n'));
    flags.forEach(flag -> text.append("flag ").append(flag).append('\n'));
    replace(directory.resolve("cluster"), text.toString());
  }

  /** Writes a file atomically, because commands read it without the directory's lock. */
  static void replace(Path file, String text) {
    Path next = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.write(next, text.getBytes(Processes.NATIVE));
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new LaunchException(
          "cannot write to " + file.getParent() + "; choose another place with --data-dir");
    }
  }

  /** The numbers of the current members, ascending. */
  List<Integer> numbers() {
    return IntStream.rangeClosed(1, highest).filter(n -> !removed.contains(n)).boxed().toList();
  }

  DetachedMember member(int number, Path directory) {
    int offset = PORT_STEP * (number - 1);
    return new DetachedMember(number, clientPort + offset, peerPort + offset, directory);
  }

  ClusterSettings withNextMember() {
    return new ClusterSettings(founders, clientPort, peerPort, highest + 1, removed, flags);
  }

  ClusterSettings without(int number) {
    List<Integer> all = Stream.concat(removed.stream(), Stream.of(number)).toList();
    return new ClusterSettings(founders, clientPort, peerPort, highest, all, flags);
  }
}
