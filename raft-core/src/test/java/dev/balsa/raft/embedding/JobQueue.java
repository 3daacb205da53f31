// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.embedding;

import dev.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.UUID;

/** Jobs that workers take in the order in which they came. */
final class JobQueue implements StateMachine<JobQueue.Job> {
  enum Stage {
    WAITING,
    TAKEN,
    DONE
  }

  /** A job. When its time is over it waits again if it was taken, and is forgotten if done. */
  record Job(UUID id, String work, Stage stage, long until) {}

  private final LinkedHashMap<UUID, Job> jobs = new LinkedHashMap<>();

  static byte[] add(UUID id, String work) {
    return command("add " + id + " " + work);
  }

  static byte[] take(long until) {
    return command("take " + until);
  }

  static byte[] done(UUID id, long until) {
    return command("done " + id + " " + until);
  }

  static byte[] expire(long now) {
    return command("expire " + now);
  }

  private static byte[] command(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  List<Job> jobs() {
    return List.copyOf(jobs.values());
  }

  @Override
  public void apply(Batch<Job> batch) {
    for (int i = 0; i < batch.size(); i++) {
      String[] words = new String(batch.command(i), StandardCharsets.UTF_8).split(" ", 3);
      batch.result(
          i,
          switch (words[0]) {
            case "add" -> onAdd(UUID.fromString(words[1]), words[2]);
            case "take" -> onTake(Long.parseLong(words[1]));
            case "done" -> onDone(UUID.fromString(words[1]), Long.parseLong(words[2]));
            default -> onExpire(Long.parseLong(words[1]));
          });
    }
  }

  private Job onAdd(UUID id, String work) {
    jobs.putIfAbsent(id, new Job(id, work, Stage.WAITING, 0));
    return jobs.get(id);
  }

  private Job onTake(long until) {
    for (Job job : jobs.values()) {
      if (job.stage() == Stage.WAITING) {
        return put(new Job(job.id(), job.work(), Stage.TAKEN, until));
      }
    }
    return null;
  }

  private Job onDone(UUID id, long until) {
    Job job = jobs.get(id);
    return job == null ? null : put(new Job(id, job.work(), Stage.DONE, until));
  }

  private Job onExpire(long now) {
    for (Job job : jobs()) {
      if (job.stage() == Stage.TAKEN && job.until() <= now) {
        put(new Job(job.id(), job.work(), Stage.WAITING, 0));
      } else if (job.stage() == Stage.DONE && job.until() <= now) {
        jobs.remove(job.id());
      }
    }
    return null;
  }

  private Job put(Job job) {
    jobs.put(job.id(), job);
    return job;
  }

  @Override
  public Snapshot snapshot() {
    List<Job> frozen = List.copyOf(jobs.values());
    return out -> write(frozen, out);
  }

  private static void write(List<Job> jobs, OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(out);
    data.writeInt(jobs.size());
    for (Job job : jobs) {
      byte[] work = job.work().getBytes(StandardCharsets.UTF_8);
      data.writeUTF(job.id().toString());
      data.writeUTF(job.stage().name());
      data.writeLong(job.until());
      data.writeInt(work.length);
      data.write(work);
    }
  }

  @Override
  public void restore(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    jobs.clear();
    for (int left = data.readInt(); left > 0; left--) {
      UUID id = UUID.fromString(data.readUTF());
      Stage stage = Stage.valueOf(data.readUTF());
      long until = data.readLong();
      String work = new String(data.readNBytes(data.readInt()), StandardCharsets.UTF_8);
      put(new Job(id, work, stage, until));
    }
  }
}
