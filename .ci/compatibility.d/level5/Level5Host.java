// SPDX-License-Identifier: Apache-2.0
package consumer;

import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.shard.Shards;
import java.util.List;

/**
 * A {@link Level4Host} with the calls of feature level 5. It may use only the API of 792c0118.
 * Arguments: {@code REMOTE_ADDRESS BACKUP EDITED serve DIR ID MEMBER...}, where {@code EDITED} is a
 * SQLite shard whose migration has another text in this process, or 0.
 */
public final class Level5Host extends Level4Host {
  private static final int VERSION = 2;

  private Level5Host(RaftHost host, Shards<Counters.Command, Long, Counters> shards) {
    super(host, shards);
  }

  public static void main(String[] arguments) throws Exception {
    long edited = Long.parseLong(arguments[2]);
    MigratingCounters machines = new MigratingCounters(VERSION);
    serve(
        withPresetAndBackup(arguments),
        arguments[0],
        VERSION,
        shard -> shard == edited ? new Edited() : machines.of(shard),
        Level5Host::new);
  }

  @Override
  Object answer(String[] words) {
    if (!words[0].equals("branch")) {
      return super.answer(words);
    }
    Membership.Branch branch = current(shards.replica(number(words, 1)).join().node()).branch();
    return "term=%s index=%s absent=%s epochs=%s"
        .formatted(
            branch.last().term(), branch.last().index(), branch.absentVoters(), branch.bootEpochs());
  }

  private static final class Edited extends FaultyCounters.Sql {
    Edited() {
      super(SqlDatabase.sqlite());
    }

    @Override
    public int supportedVersion() {
      return VERSION;
    }

    @Override
    public List<Migration> migrations() {
      return List.of(Migration.sql(VERSION, "DELETE FROM counters WHERE name = 'edited'"));
    }
  }
}
