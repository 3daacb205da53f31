// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.AddRequest;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.MemberReport;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Adds a learner and optionally promotes it, or adds a host to a service with shards. */
@NullMarked
@Command(
    name = "add",
    description = "Add a learner, or a host for shards. Start it with join and a never-used id.")
final class AddCommand extends ReplicaCommands.OnGroup {
  @Parameters(index = "0", paramLabel = "ID")
  private long id;

  @Parameters(index = "1", paramLabel = "PEER_ADDRESS")
  private String address = "";

  @Option(
      names = "--client-address",
      paramLabel = "HOST:PORT",
      description = "A learner's remote port.")
  private String clientAddress = "";

  @Option(
      names = "--promote",
      description =
          "Wait until the learner has caught up, and make it a voter. Safe to repeat. Once this tool sees the learner follow the leader, --timeout no longer applies.")
  private boolean isPromoting;

  @Override
  public Integer call() throws InterruptedException {
    AddRequest request =
        AddRequest.newBuilder()
            .setGroup(group.id)
            .setMember(id)
            .setPeerAddress(address.strip())
            .setClientAddress(clientAddress.strip())
            .build();
    Calls calls = tool.connect(group.id);
    if (Tool.meansHosts(calls, group)) {
      if (isPromoting) {
        throw new IllegalArgumentException(
            "the catalog of a service with shards chooses its own voters; leave out --promote");
      }
      calls.onAny(id, stub -> stub.add(request));
      tool.terminal.done("added host " + id);
    } else if (isPromoting) {
      if (member(calls).filter(known -> isAsRequested(known, request)).isEmpty()) {
        calls.onLeader(group.id, stub -> stub.add(request));
      }
      promote(calls);
      tool.terminal.done("added voter " + id);
    } else {
      calls.onLeader(group.id, stub -> stub.add(request));
      tool.terminal.done("added learner " + id);
    }
    return 0;
  }

  private Optional<MemberReport> member(Calls calls) {
    return calls.survey().group(group.id).getMembersList().stream()
        .filter(each -> each.getId() == id)
        .findAny();
  }

  private static boolean isAsRequested(MemberReport known, AddRequest request) {
    return known.getPeerAddress().equals(request.getPeerAddress())
        && (request.getClientAddress().isEmpty()
            || request.getClientAddress().equals(known.getClientAddress()));
  }

  private void promote(Calls calls) throws InterruptedException {
    while (member(calls).filter(MemberReport::getVoter).isEmpty()) {
      tool.terminal.progress("learner " + id, "waiting for it to catch up");
      try {
        calls.promote(group.id, id);
        return;
      } catch (AdminException e) {
        // A large state can take much longer to copy than the timeout.
        GroupReport learner = calls.survey().replicasOf(group.id).get(id);
        if (!e.reason.equals("LEARNER_BEHIND") || learner == null || !isFollowing(learner)) {
          throw new AdminException(
              "member %s is added, but its promotion has failed (%s); check that it runs at %s, and repeat the command"
                  .formatted(id, e.getMessage(), address.strip()),
              e.isUnknown,
              false);
        }
      }
    }
  }

  private static boolean isFollowing(GroupReport learner) {
    return learner.getState().equals("RUNNING")
        && learner.getLeader() != 0
        && (learner.getRestoring() || learner.getProblemsCount() == 0);
  }
}
