// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.release.DeployedBuild;
import java.io.File;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Compares a build with the releases that the hosts run. It changes nothing. */
@NullMarked
@Command(
    name = "check-build",
    description = "Say whether the members would take a build, as a restart or as a new release.")
@SuppressWarnings("NullAway.Init") // set by picocli
final class CheckBuildCommand implements Callable<Integer> {
  @ParentCommand Tool tool;
  @Mixin Tool.Group group;

  @Parameters(
      arity = "1..*",
      paramLabel = "JAR",
      description = "The jar to deploy, or its class path, such as 'app.jar:lib/*'.")
  List<String> jars;

  @Option(
      names = "--machine",
      paramLabel = "CLASS",
      description = "The machine, if several modules have one; by default the first.")
  String machine = "";

  @Override
  public Integer call() throws InterruptedException {
    String jar = String.join(File.pathSeparator, jars);
    try (DeployedBuild build = DeployedBuild.open(jar, machine)) {
      Map<Map.Entry<Integer, String>, Long> running = runningReleases();
      for (Map.Entry<Map.Entry<Integer, String>, Long> each : running.entrySet()) {
        try {
          build.requireFit(each.getKey().getKey(), ReleaseId.parse(each.getKey().getValue()));
        } catch (WrongBuildException e) {
          throw new AdminException(
              "host %s would refuse %s: %s".formatted(each.getValue(), jar, e.getMessage()));
        }
      }
      boolean isNew = running.keySet().stream().anyMatch(it -> build.isNewReleaseAt(it.getKey()));
      tool.terminal.done(
          isNew
              ? "new release: deploy it, and then run 'raise-version'"
              : "restart: it is the running release, and needs only a rolling restart");
      return 0;
    } catch (IOException e) {
      throw new AdminException("cannot read %s: %s".formatted(jar, e));
    }
  }

  /** Each application version and release, with the first host that runs it. */
  private Map<Map.Entry<Integer, String>, Long> runningReleases() throws InterruptedException {
    Map<Map.Entry<Integer, String>, Long> running = new LinkedHashMap<>();
    tool.connectToRead(group.id)
        .survey()
        .answered
        .forEach(
            (id, host) ->
                Problems.decode(host)
                    .runningReleases(group.id)
                    .forEach(release -> running.putIfAbsent(release, id)));
    if (running.isEmpty()) {
      throw new AdminException(
          "no host reports a release to compare with; its machine must call runPreviousRelease, run from a jar, and have applied an entry");
    }
    return running;
  }
}
