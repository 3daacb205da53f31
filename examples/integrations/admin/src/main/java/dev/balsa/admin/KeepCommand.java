// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.service.release.DeployedBuild;
import dev.balsa.raft.service.release.ReleaseFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Stores the deployed release in a project. It needs no cluster. */
@NullMarked
@Command(
    name = "keep-release",
    description =
        "Store the deployed release in a project, whose next build runs it until the raise.")
@SuppressWarnings("NullAway.Init") // set by picocli
final class KeepCommand implements Runnable {
  @ParentCommand Tool tool;

  @Parameters(index = "0", paramLabel = "VERSION", description = "The one that 'groups' shows.")
  int version;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "JAR",
      description = "The jar that is deployed, or its class path, such as 'app.jar:lib/*'.")
  List<String> jars;

  @Option(
      names = "--copy",
      paramLabel = "NAME",
      description = "A library to copy, which would otherwise only be pinned by its hash.")
  List<String> copy = new ArrayList<>();

  @Option(
      names = "--into",
      paramLabel = "FOLDER",
      description = "The resources of the machine's module; src/main/resources by default.")
  Path folder = Path.of("src/main/resources");

  @Option(
      names = "--machine",
      paramLabel = "CLASS",
      description = "The machine, if several modules have one; by default the first.")
  String machine = "";

  @Override
  public void run() {
    // In another folder, the file would be written where no build finds it.
    if (!Files.isDirectory(folder)) {
      throw new IllegalArgumentException(
          "there is no folder %s; run this in the project's folder, or name its resources with --into"
              .formatted(folder));
    }
    Path target = folder.resolve(ReleaseFile.NAME);
    String jar = String.join(File.pathSeparator, jars);
    DeployedBuild.Kept kept;
    try (DeployedBuild build = DeployedBuild.open(jar, machine)) {
      kept = build.keep(version, copy, target);
    } catch (IOException e) {
      throw new AdminException("cannot keep %s as %s: %s".formatted(jar, target, e));
    }
    if (kept.isCarried()) {
      tool.terminal.notice(
          jar + " is not raised yet, so the release that it carries is kept, and not its own");
    }
    if (!kept.copied().isEmpty()) {
      tool.terminal.notice("copied with the machine's jar: " + String.join(", ", kept.copied()));
    }
    if (!kept.pinned().isEmpty()) {
      tool.terminal.notice("pinned by their hashes: " + String.join(", ", kept.pinned()));
    }
    tool.terminal.done(
        "kept the release %s of version %s as %s; commit that file"
            .formatted(kept.hash(), version, target));
  }
}
