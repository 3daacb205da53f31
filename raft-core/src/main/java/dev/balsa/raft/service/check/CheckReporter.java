// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.CheckControl.Summary;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the checks that this member ran: in its log, its metrics and its diagnosis. */
@NullMarked
record CheckReporter(HostContext context, long group, CheckControl control) {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  void onResult(StateCheck result, boolean isEarly) {
    Verdict verdict = result.verdict();
    Summary before = control.summary();
    Summary now =
        new Summary(
            result.index(),
            verdict == Verdict.EQUAL ? result.index() : before.lastEqualIndex(),
            SoftDifference.STATE.membersIn(result),
            SoftDifference.SESSIONS.membersIn(result));
    control.setSummary(now);
    context.metrics.stateChecks.add(1);
    context.metrics.stateCheckWarnings.add(now.stateDiffers().isEmpty() ? 0 : 1);

    if (verdict == Verdict.DIVERGED || verdict == Verdict.UNDECIDED) {
      LOG.error(
          "{}: the replicas differ: {}. {}. Nothing is replaced automatically; find out which state is right, then replace the wrong replicas"
              + Runbook.REPLICAS_DIFFER.reference(),
          name(),
          result,
          lastEqual(now));
    } else if (!now.stateDiffers().isEmpty() && (!isEarly || before.stateDiffers().isEmpty())) {
      LOG.warn(
          "{}: the replicas may have diverged: {}. {}. Check that apply is deterministic (see docs/4-operate/runbook.md#only-state-differs)",
          name(),
          result,
          lastEqual(now));
    } else if (!result.members(Outcome.FAILED).isEmpty()) {
      LOG.warn("{}: state check: {}", name(), result);
    } else if (!isEarly || (!now.sessionsDiffer().isEmpty() && before.sessionsDiffer().isEmpty())) {
      LOG.info("{}: state check: {}", name(), result);
    } else {
      LOG.debug("{}: early state check: {}", name(), result);
    }
  }

  void onFailure(Throwable cause, boolean isEarly) {
    if (isEarly) {
      LOG.debug("{}: an early state check could not run: {}", name(), cause.toString());
    } else {
      LOG.warn("{}: the state check could not run: {}", name(), cause.toString());
    }
  }

  private static String lastEqual(Summary summary) {
    return summary.lastEqualIndex() == 0
        ? "This member knows of no check that found them equal"
        : "They were last found equal at index " + summary.lastEqualIndex();
  }

  private String name() {
    return "member " + MemberId.text(context.identity.member().id()) + ": group " + group;
  }
}
