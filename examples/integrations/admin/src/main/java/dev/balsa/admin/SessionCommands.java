// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.SessionLimitsRequest;
import dev.balsa.remote.proto.SessionTableLimits;
import dev.balsa.remote.proto.SessionTableReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands that show and change the limits of session tables. */
@NullMarked
final class SessionCommands {
  private SessionCommands() {}

  @Command(name = "sessions", description = "List each group's session table with its limits.")
  static final class Show extends ReplicaCommands.OnGroup {
    @Override
    public Integer call() throws InterruptedException {
      Survey survey = tool.connectToRead(group.id).survey();
      Table table =
          new Table(
              "group",
              "sessions",
              "max_sessions",
              "bytes",
              "max_bytes",
              "max_unacknowledged",
              "time_to_live_seconds",
              "used_percent");
      for (long id : survey.replicas.keySet()) {
        survey.replicasOf(id).values().stream()
            .filter(GroupReport::hasSessionTable)
            .max(Comparator.comparingLong(GroupReport::getApplied))
            .ifPresentOrElse(
                newest -> addRow(table, id, newest.getSessionTable()),
                () -> table.add(id, null, null, null, null, null, null, null));
      }
      tool.terminal.print(table);
      return 0;
    }

    private static void addRow(Table table, long group, SessionTableReport report) {
      SessionTableLimits limits = report.getLimits();
      table.add(
          group,
          report.getSessions(),
          limits.getMaxSessions(),
          report.getBytes(),
          limits.getMaxBytes(),
          limits.getMaxUnacknowledged(),
          limits.getTimeToLiveMillis() / 1000,
          report.hasUsedPercent() ? report.getUsedPercent() : null);
    }
  }

  @Command(
      name = "set-session-limits",
      description = "Change limits of a group's session table. The others stay as they are.")
  static final class SetLimits extends ReplicaCommands.OnGroup {
    @Option(names = "--max-sessions", paramLabel = "COUNT", description = "Open sessions.")
    @Nullable Integer maxSessions;

    @Option(
        names = "--max-bytes",
        converter = Syntax.Size.class,
        paramLabel = "SIZE",
        description = "Heap for sessions, idempotency keys and results, such as 128MiB.")
    @Nullable Long maxBytes;

    @Option(
        names = "--max-unacknowledged",
        paramLabel = "COUNT",
        description = "Commands in flight per session.")
    @Nullable Integer maxUnacknowledged;

    @Option(
        names = "--time-to-live",
        paramLabel = "DURATION",
        description = "How long idle sessions and keys are kept, such as 10m.")
    @Nullable Duration timeToLive;

    @Override
    public Integer call() throws InterruptedException, IOException {
      SessionTableLimits.Builder limits = SessionTableLimits.newBuilder();
      Optional.ofNullable(maxSessions).ifPresent(limits::setMaxSessions);
      Optional.ofNullable(maxBytes).ifPresent(limits::setMaxBytes);
      Optional.ofNullable(maxUnacknowledged).ifPresent(limits::setMaxUnacknowledged);
      Optional.ofNullable(timeToLive)
          .map(Duration::toMillis)
          .ifPresent(limits::setTimeToLiveMillis);
      if (limits.getAllFields().isEmpty()) {
        throw new IllegalArgumentException(
            "name a limit: --max-sessions, --max-bytes, --max-unacknowledged or --time-to-live");
      }
      Calls calls = tool.connect(group.id);
      long id = oneGroup(calls.survey());
      if (limits.hasTimeToLiveMillis()) {
        tool.terminal.confirm(
            "forgets the idle sessions and keys of group %s after %s s, so that a later repeat runs again"
                .formatted(id, limits.getTimeToLiveMillis() / 1000));
      }
      var request = SessionLimitsRequest.newBuilder().setGroup(id).setLimits(limits).build();
      calls.onLeader(id, stub -> stub.changeSessionLimits(request));
      tool.terminal.done("changed the session limits of group " + id);
      return 0;
    }
  }
}
