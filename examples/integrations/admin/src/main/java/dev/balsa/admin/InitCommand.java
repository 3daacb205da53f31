// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.InitRequest;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;

/** Gives one founder the order to found the cluster. */
@NullMarked
@Command(
    name = "init",
    description =
        "Found a new, restored or imported cluster, once. If it has run before, mount its volumes instead.")
@SuppressWarnings("NullAway.Init") // set by picocli
final class InitCommand implements Callable<Integer> {
  /** So that the host's reason arrives before the call's deadline. */
  private static final long MARGIN_MILLIS = 5_000;

  private static final long PAUSE_MILLIS = 250;

  @ParentCommand Tool tool;

  @Override
  public Integer call() throws InterruptedException {
    Survey survey = awaitNewHosts();
    Survey.Host founder =
        survey.answered.values().stream()
            .filter(host -> isFounder(host.report()))
            .findFirst()
            .orElseThrow(
                () ->
                    new AdminException(
                        "every host that answers was started with join; add a founder to --endpoints"));
    long millis = Math.max(1, tool.timeout.toMillis());
    try {
      if (!tool.endpoints
          .stub(founder.address())
          .withDeadlineAfter(millis + MARGIN_MILLIS, TimeUnit.MILLISECONDS)
          .init(InitRequest.newBuilder().setTimeoutMillis(millis).build())
          .get()
          .getFounded()) {
        throw exists(founder);
      }
    } catch (ExecutionException e) {
      throw AdminException.of(e);
    }
    tool.terminal.done("the cluster is founded");
    return 0;
  }

  /**
   * An emptied founder may not know the members that hold the cluster, but the operator does. So
   * every endpoint must answer, and be new. They may still be starting.
   */
  private Survey awaitNewHosts() throws InterruptedException {
    tool.requireTimeout();
    long start = System.nanoTime();
    while (true) {
      Survey survey = new Survey(tool.endpoints, 0, tool.timeout, /* isTolerant= */ true);
      for (Survey.Host host : survey.answered.values()) {
        if (host.report().getFoundingId() != 0) {
          throw exists(host);
        }
      }
      // The survey keeps one process for each id, so an emptied one could hide one with the
      // cluster.
      if (!survey.twins.isEmpty()) {
        throw new AdminException(
            "nothing was founded, because %s and %s both run as host %s; stop the wrong one"
                .formatted(
                    survey.twins.get(0).address(),
                    survey.twins.get(1).address(),
                    survey.twins.get(0).report().getId()));
      }
      String silent = String.join("; ", survey.silentSeeds());
      if (silent.isEmpty()) {
        return survey;
      } else if (System.nanoTime() - start >= tool.timeout.toNanos()) {
        throw new AdminException(
            "nothing was founded, because a host that does not answer may have the cluster: %s; start it, or leave it out of --endpoints"
                .formatted(silent));
      }
      tool.terminal.progress("init", "waiting for all endpoints to answer");
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  private static boolean isFounder(HostReport host) {
    return host.getGroupsList().stream()
        .filter(group -> group.getId() == host.getMainGroup())
        .flatMap(group -> group.getMembersList().stream())
        .anyMatch(member -> member.getId() == host.getId() && member.getVoter());
  }

  private static AdminException exists(Survey.Host host) {
    return new AdminException(
        "the cluster exists already, according to host %s at %s, so nothing was changed; see 'status'"
            .formatted(host.report().getId(), host.address()));
  }
}
