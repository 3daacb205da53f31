// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Service;

/** The model's input is the number of jobs that a call adds. Its output is a count of jobs. */
class SubmitService implements Service<JobQueue, Applied<Jobs.Result>, Long, Long> {
  @Override
  public JobQueue machine() {
    return new JobQueue();
  }

  @Override
  public Call<JobQueue, Applied<Jobs.Result>, Long, Long> call(
      Chance chance, long client, long sequence) {
    if (chance.oneIn(3)) {
      return Call.read(0L, queue -> queue.count(Jobs.State.WAITING));
    }
    String key = client + "/" + sequence;
    return Call.once(1L, Jobs.PROTOCOL.commands(), key, new Jobs.Submit(key), job -> 1L);
  }

  @Override
  public Model<Long, Long, Long> model() {
    return Model.of(0L, (jobs, added) -> new Model.Step<>(jobs + added, added == 0 ? jobs : added));
  }

  @Override
  public String describeState(JobQueue queue) {
    return queue.describeState();
  }
}
