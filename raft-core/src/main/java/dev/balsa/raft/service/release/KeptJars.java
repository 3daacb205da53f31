// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.util.stream.Collectors.joining;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.release.ReleaseFile.Entry;
import dev.balsa.raft.service.release.ReleaseFile.Role;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The class path of a kept release: its unpacked copies, and the jars of the new release that it
 * may see, in the order in which they were deployed. Not changed after its constructor.
 */
@NullMarked
final class KeptJars {
  /** The rank of a jar that the kept release must not see. */
  static final int HIDDEN = -2;

  private static final int JDK = -1;
  private static final int LAST = Integer.MAX_VALUE;

  final List<Path> copies = new ArrayList<>();

  /** The position of each jar on the deployed class path, by its {@link Jar#location}. */
  private final Map<String, Integer> ranks = new HashMap<>();

  private final Set<Integer> copyRanks = new HashSet<>();

  /**
   * Unpacks the copies into a folder.
   *
   * @param next the new release
   * @throws WrongBuildException if that lacks a pinned jar, or has changed it
   */
  KeptJars(ReleaseFile file, Reach next, Path folder) throws IOException {
    Map<Entry, Optional<Jar>> pins = new LinkedHashMap<>();
    Set<Jar> unshaded = new HashSet<>();
    hideNewJars(file, next);
    try (OpenJars open = new OpenJars()) {
      Iterator<byte[]> contents = file.copies().iterator();
      List<Jar> own = List.of();
      for (int rank = 0; rank < file.entries.size(); rank++) {
        Entry entry = file.entries.get(rank);
        List<Jar> jars;
        if (entry.role().isCopied()) {
          int before = open.jars.size();
          open.add(unpack(contents.next(), folder.resolve(rank + "/" + entry.name() + ".jar")));
          jars = List.copyOf(open.jars.subList(before, open.jars.size()));
          own = entry.role() == Role.MACHINE ? jars : own;
          copyRanks.add(rank);
        } else if (entry.role() == Role.OTHER) {
          jars =
              next.classPath.jars.stream()
                  .filter(jar -> isUnclaimed(jar, entry, file, next))
                  .toList();
        } else {
          jars = successorOf(entry, next).stream().toList();
          pins.put(entry, jars.stream().findFirst());
        }
        for (Jar jar : next.classPath.jars) {
          if (!entry.role().isCopied() && isUnshadedFormOf(entry, jar)) {
            unshaded.add(jar);
            ranks.put(jar.location, rank);
          }
        }
        for (Jar jar : jars) {
          ranks.put(jar.location, rank);
        }
      }
      if (!file.isFirstFormat()) {
        List<Jar> all = new ArrayList<>(open.jars);
        all.addAll(next.classPath.jars);
        all.removeIf(jar -> rankOf(jar) == HIDDEN);
        all.sort(Comparator.comparingInt(this::rankOf));
        verify(
            file, new Reach(new ClassPath(all), own.get(0), file.machines), next, pins, unshaded);
      }
    }
  }

  private void hideNewJars(ReleaseFile file, Reach next) {
    for (Jar jar : next.classPath.jars) {
      // A file of preview 14 does not list the libraries, so the kept release sees all of them.
      boolean isNew =
          file.isFirstFormat()
              ? file.machines.stream().anyMatch(jar::has)
              : next.jars.containsKey(jar) || replacesCopy(jar, file);
      // In a test, the resources can be in a folder of their own.
      if (isNew || jar.equals(next.own) || (next.own.isFolder() && jar.isFolder())) {
        ranks.put(jar.location, HIDDEN);
      } else {
        ranks.put(jar.location, LAST);
      }
    }
  }

  /** Unit tests have the original jars in place of a part of a shaded one, with other hashes. */
  private static boolean isUnshadedFormOf(Entry part, Jar jar) {
    return SharedCode.isDependency(part.name())
        && !jar.name.equals(part.name())
        && SharedCode.dependencyOf(Reach.anchorOf(jar)).equals(part.name());
  }

  private static boolean replacesCopy(Jar jar, ReleaseFile file) {
    return file.entries.stream()
        .filter(entry -> entry.role().isCopied())
        .anyMatch(
            entry ->
                entry.name().equals(jar.name)
                    || (Jar.isClass(entry.anchor()) && jar.has(entry.anchor())));
  }

  /** Whether this is a version of a jar that was deployed, but is no part of the kept release. */
  private boolean isUnclaimed(Jar jar, Entry entry, ReleaseFile file, Reach next) {
    return jar.name.equals(entry.name())
        && !jar.equals(next.own)
        && (rankOf(jar) == HIDDEN || rankOf(jar) == LAST)
        && file.entries.stream()
            .noneMatch(it -> it.role().isCopied() && it.name().equals(jar.name));
  }

  /** By a file too, because the jar may have been renamed, or be a folder in a test. */
  private static Optional<Jar> successorOf(Entry pinned, Reach next) {
    List<Jar> owners = next.classPath.having(pinned.anchor());
    return owners.stream()
        .filter(jar -> jar.name.equals(pinned.name()))
        .findFirst()
        .or(
            () ->
                next.classPath.jars.stream()
                    .filter(jar -> jar.name.equals(pinned.name()))
                    .findFirst())
        .or(() -> owners.stream().filter(jar -> !jar.equals(next.own)).findFirst());
  }

  private URL unpack(byte[] content, Path target) throws IOException {
    // It is not synced, so a power cut can leave anything. Another process may be reading it.
    if (!Files.exists(target) || !Arrays.equals(Files.readAllBytes(target), content)) {
      Files.createDirectories(target.resolveSibling(""));
      ReleaseFile.replace(target, content);
    }
    copies.add(target);
    return target.toUri().toURL();
  }

  /** Repeats the walk of the keep, on what the kept release would now see. */
  private void verify(
      ReleaseFile file, Reach kept, Reach next, Map<Entry, Optional<Jar>> pins, Set<Jar> unshaded)
      throws IOException {
    List<String> same = new ArrayList<>(file.id.same());
    same.addAll(next.rules.same());
    List<Entry> changed = new ArrayList<>();
    for (Map.Entry<Entry, Optional<Jar>> pin : pins.entrySet()) {
      Jar jar = pin.getValue().orElse(null);
      boolean isDeclared = ReleaseId.matches(same, pin.getKey().name());
      // No declaration replaces a jar whose classes the kept code still needs.
      boolean fits =
          jar == null
              ? isDeclared && kept.missing.isEmpty()
              : isDeclared
                  || jar.isFolder()
                  || unshaded.contains(jar)
                  || JarHash.of(jar, kept).equals(pin.getKey().hash());
      if (!fits) {
        changed.add(pin.getKey());
      }
    }
    if (!changed.isEmpty()) {
      throw refusal(changed);
    }
    // A jar that was added since, such as one with another provider, would change the results.
    for (Jar jar : kept.jars.keySet()) {
      boolean isKnown = copyRanks.contains(rankOf(jar)) || pins.containsValue(Optional.of(jar));
      if (!isKnown && !unshaded.contains(jar) && !ReleaseId.matches(same, jar.name)) {
        ranks.put(jar.location, HIDDEN);
      }
    }
  }

  private static WrongBuildException refusal(List<Entry> changed) {
    List<String> names = changed.stream().map(Entry::name).toList();
    String otherwise =
        changed.stream().anyMatch(entry -> entry.role() == Role.ARGUMENT)
            ? "Otherwise go back to the deployed versions. They cannot be copied, because an argument of the machine's constructor needs them."
            : "Otherwise keep the deployed versions with it: run 'balsa-admin keep-release VERSION DEPLOYED_JAR %s' with the version that 'balsa-admin groups' shows, and build again."
                .formatted(
                    names.stream().map(name -> "--copy " + name + ".jar").collect(joining(" ")));
    return new WrongBuildException(
        "this build has changed or removed libraries that the previous release computes with: %s. %s %s"
            .formatted(String.join(", ", names), ReleaseId.adviceToDeclare(names), otherwise));
  }

  private int rankOf(Jar jar) {
    return ranks.getOrDefault(jar.location, LAST);
  }

  /** The position of the jar that has this resource, or {@link #HIDDEN}. For any thread. */
  int rankOf(URL resource, String path) {
    if (resource.getProtocol().equals("jrt")) {
      return JDK;
    }
    String root = OpenJars.rootOf(resource.toString(), path);
    int rank =
        ranks.getOrDefault(root + SharedCode.dependencyOf(path), ranks.getOrDefault(root, LAST));
    return rank == HIDDEN && SharedCode.isShared(path) ? LAST : rank;
  }

  boolean isCopy(int rank) {
    return copyRanks.contains(rank);
  }
}
