// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.release.ReleaseFile.Entry;
import dev.balsa.raft.service.release.ReleaseFile.Role;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A build of a service as its members start it, read from its files. None of its code runs.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
public final class DeployedBuild implements Closeable {
  private final String name;
  private final Path scratch;
  private final OpenJars open;
  private final Reach release;

  /** Its own previous release. */
  private final @Nullable ReleaseFile carried;

  /**
   * What {@link #keep} has written.
   *
   * @param isCarried whether it is the release that the build carries, and not the build's own
   * @param copied the artifacts that are copied beside the machine's jar
   * @param pinned those that the next build must have unchanged
   */
  public record Kept(String hash, boolean isCarried, List<String> copied, List<String> pinned) {}

  private DeployedBuild(String name, String machine, Path scratch, OpenJars open)
      throws IOException {
    this.name = name;
    this.scratch = scratch;
    this.open = open;
    open.addAllOf(name, scratch);
    release = findRelease(new ClassPath(open.jars), machine);
    carried = ReleaseFile.find(release.classPath, release.own, release.machines);
  }

  /**
   * Finds the release of the first jar that has a machine.
   *
   * @param classPath a jar or war, or several jars as {@code java -cp} takes them
   * @param machine the name of that machine's class, with or without its package; empty for any
   * @throws IllegalArgumentException if no jar has such a machine
   */
  public static DeployedBuild open(String classPath, String machine) throws IOException {
    Path scratch = Files.createTempDirectory("balsa-build");
    OpenJars open = new OpenJars();
    try {
      return new DeployedBuild(classPath, machine, scratch, open);
    } catch (IOException | RuntimeException e) {
      open.close();
      deleteTree(scratch);
      throw e;
    }
  }

  private Reach findRelease(ClassPath classPath, String machine) throws IOException {
    String suffix = "/" + KeptRelease.pathOf(machine);
    for (Jar jar : classPath.jars) {
      List<String> machines = Reach.machinesIn(jar, classPath);
      if (machines.stream().anyMatch(path -> machine.isEmpty() || ("/" + path).endsWith(suffix))) {
        return new Reach(classPath, jar, machines);
      }
    }
    throw new IllegalArgumentException(
        name
            + " has no JdbcMachine or RocksMachine"
            + (machine.isEmpty() ? "" : " named " + machine)
            + "; pass the jar that has the machine's class. If members run a class folder, first pack it into a jar, and deploy that");
  }

  /** A part that is left out would be neither kept nor hashed. */
  private void requireComplete() {
    List<Jar> folders = release.jars.keySet().stream().filter(Jar::isFolder).toList();
    if (!folders.isEmpty()) {
      throw new IllegalArgumentException(
          "the release has files in the folders %s, which cannot be kept; first deploy them in a jar"
              .formatted(folders));
    }
    // A member's whole class path may lack an optional class.
    if (!release.missing.isEmpty() && (!open.hasBalsa || !open.missing.isEmpty())) {
      String jars = open.missing.isEmpty() ? "" : ", perhaps from " + open.missing.get(0);
      throw new IllegalArgumentException(
          "the release needs %s%s; put the deployed libraries where the jar's Class-Path names them, or pass the members' whole class path, such as 'app.jar:lib/*'"
              .formatted(release.missing.first(), jars));
    }
  }

  /**
   * Stores the release that this build runs at an application version. That is the one that it
   * carries, if the group has not been raised to the build's own.
   *
   * @param copy the jars to copy, although they would only be pinned
   * @param target replaced atomically; unchanged after a failure
   * @throws IllegalArgumentException if the build has no code for this version, or is incomplete
   */
  public Kept keep(int version, List<String> copy, Path target) throws IOException {
    if (version < 1 || version > 999_999_999) {
      throw new IllegalArgumentException(
          "the version must be from 1 to 999999999, but is %s; 'balsa-admin groups' shows it"
              .formatted(version));
    }
    if (carried != null && version < carried.version) {
      throw new IllegalArgumentException(
          "%s carries the release of version %s, and so has no code for version %s; pass the jar that is deployed, and the version that 'balsa-admin groups' shows"
              .formatted(name, carried.version, version));
    }
    boolean isCarried = carried != null && version == carried.version;
    if (isCarried && !copy.isEmpty()) {
      throw new IllegalArgumentException(
          "%s only carries the release of version %s; to copy more of its jars, pass the build that was made for that version"
              .formatted(name, version));
    }
    ReleaseFile file = carried != null && isCarried ? carried : keepOwn(version, copy);
    file.writeTo(target);
    return new Kept(
        file.id.hash(),
        isCarried,
        namesIn(file, role -> role == Role.COPY),
        namesIn(file, role -> role == Role.PINNED || role == Role.ARGUMENT));
  }

  private ReleaseFile keepOwn(int version, List<String> copy) throws IOException {
    requireComplete();
    int first = carried == null ? 1 : carried.version + 1;
    return ReleaseFile.of(release, new JarChoice(release, copy), first, version);
  }

  private static List<String> namesIn(ReleaseFile file, Predicate<Role> roles) {
    return file.entries.stream().filter(each -> roles.test(each.role())).map(Entry::name).toList();
  }

  /** Whether the build's own code first runs after a raise from this application version. */
  public boolean isNewReleaseAt(int version) {
    return carried != null && version <= carried.version;
  }

  /**
   * Checks what a member's start would, before it opens a database.
   *
   * @param running the release that a group runs at this application version
   * @throws WrongBuildException if the member would refuse this build, with the remedy
   */
  public void requireFit(int version, ReleaseId running) throws IOException {
    requireComplete();
    ReleaseId own = JarHash.idOf(release);
    ReleaseId used = carried == null || version > carried.version ? own : carried.id;
    String keep =
        "run 'balsa-admin keep-release %s DEPLOYED_JAR' in the project, and build again."
            .formatted(version);
    if (carried != null && version < carried.firstVersion) {
      throw new WrongBuildException(
          "this build has no code for application version %s; raise the deployed release, or %s"
              .formatted(version, keep));
    } else if (!used.fits(running) && isNewReleaseAt(version)) {
      throw new WrongBuildException(
          "its kept release differs from the running one in %s; %s"
              .formatted(used.describeDifferences(running), keep));
    } else if (!used.fits(running)) {
      throw new WrongBuildException(
          "this build differs from the running release in %s. To make it a new release, %s%s"
              .formatted(used.describeDifferences(running), keep, used.adviceOnLibraries(running)));
    } else if (carried != null) {
      var _ = new KeptJars(carried, release, Files.createTempDirectory(scratch, "kept"));
    }
  }

  @Override
  public void close() throws IOException {
    open.close();
    deleteTree(scratch);
  }

  static void deleteTree(Path folder) throws IOException {
    try (Stream<Path> paths = Files.walk(folder)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
