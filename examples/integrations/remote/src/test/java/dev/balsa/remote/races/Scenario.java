// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

/** The scenarios of the search. Each opens a part of Balsa, uses it, closes it and checks it. */
enum Scenario {
  INBOX,
  WAL,
  CLOSE,
  ABORT,
  WAKE_UPS,
  LINES,
  SESSIONS,
  GROUPS,
  CLUSTER,
  SHARDS,
  CLIENT,
  REMOTE,
  WATCHES,
  REPORTS;

  void play(Run run) throws Exception {
    switch (this) {
      case INBOX -> InboxScenario.play(run);
      case WAL -> WalScenario.play(run);
      case CLOSE -> CloseScenario.playOrderly(run);
      case ABORT -> CloseScenario.playAborted(run);
      case WAKE_UPS -> WakeUpScenario.play(run);
      case LINES -> LinesScenario.play(run);
      case SESSIONS -> SessionsScenario.play(run);
      case GROUPS -> GroupsScenario.play(run);
      case CLUSTER -> ClusterScenario.play(run);
      case SHARDS -> ShardsScenario.play(run);
      case CLIENT -> ClientScenario.play(run);
      case REMOTE -> RemoteScenario.playCalls(run);
      case REPORTS -> ReportsScenario.play(run);
      case WATCHES -> RemoteScenario.playWatches(run);
    }
  }
}
