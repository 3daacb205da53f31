// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.server.request.Replica;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.server.request.Timer;
import dev.balsa.raft.model.Status;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster a new member's name and client URLs, unless it knows them already, and the log
 * that the member serves: both need a leader, and go on trying until there is one.
 */
final class Introduction {
  private static final Logger log = LoggerFactory.getLogger(KvMember.class);

  private static final long AGAIN_MILLIS = 1_000;

  private final MemberConfig config;
  private final ServiceContext context;
  private final Timer timer;
  private final Member self;
  private final Runnable onReady;

  Introduction(MemberConfig config, ServiceContext context, Timer timer, Runnable onReady) {
    this.onReady = onReady;
    this.config = config;
    this.context = context;
    this.timer = timer;
    this.self =
        Member.newBuilder()
            .setID(context.memberId())
            .setName(config.name())
            .addAllClientURLs(config.advertiseClientUrls())
            .build();
  }

  void start() {
    context.requests().awaitFresh(outcome(this::proposeUnlessKnown));
  }

  private void proposeUnlessKnown() {
    if (self.equals(context.machine().members().get(context.memberId()))) {
      sayReady();
    } else {
      context.requests().propose(Command.of(self), outcome(this::sayReady));
    }
  }

  private void sayReady() {
    log.info(
        "member {} ({}) of cluster {} is ready to serve clients at {}",
        config.name(),
        Long.toHexString(context.memberId()),
        Long.toHexString(context.clusterId()),
        String.join(", ", config.listenClientUrls()));
    onReady.run();
  }

  /** How far the replica is with its leader's state; empty if it has no leader or is not behind. */
  static Optional<String> catchUpOf(Replica replica) {
    Status status = replica.status();
    if (status.leader() == 0) {
      return Optional.empty();
    }
    long commit = status.hardState().commit();
    String entries = "it has applied " + status.appliedIndex() + " of " + commit + " entries";
    return replica
        .snapshotProgress()
        .or(() -> status.appliedIndex() < commit ? Optional.of(entries) : Optional.empty());
  }

  private Requests.Outcome outcome(Runnable onResult) {
    return new Requests.Outcome() {
      @Override
      public void onResult(Result result) {
        onResult.run();
      }

      @Override
      public void onError(KvError error) {
        Optional<String> progress = catchUpOf(context.replica());
        if (progress.isPresent()) {
          log.info("member {} is catching up with its leader; {}", config.name(), progress.get());
        } else {
          log.warn(
              "member {} serves no writes yet ({}); it needs a majority of the members, and a new cluster needs all of them once",
              config.name(),
              error.status().getDescription());
        }
        timer.after(AGAIN_MILLIS, Introduction.this::start);
      }
    };
  }
}
