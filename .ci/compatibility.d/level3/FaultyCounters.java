// SPDX-License-Identifier: Apache-2.0
package consumer;

import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.RejectedException;

/**
 * The machines of {@link Counters}, in which adding to these counters has another effect:
 *
 * <ul>
 *   <li>"decline" is rejected. The detail names the index, so a second run would give another.
 *   <li>"violate" violates a constraint, in the SQL machines.
 *   <li>"fail" halts the replica.
 *   <li>"diverge" stores the process id, so that the replicas differ.
 * </ul>
 */
final class FaultyCounters {
  private FaultyCounters() {}

  static Counters of(long shard) {
    return switch ((int) (shard % 4)) {
      case 1 -> new Sql(SqlDatabase.sqlite());
      case 2 -> new Sql(SqlDatabase.h2());
      case 3 -> new Rocks();
      default -> new Memory();
    };
  }

  private static String counterOf(Counters.Command command) {
    return command instanceof Counters.Add add ? add.counter() : "";
  }

  private static void injectFault(Counters machine, Counters.Command command, long index)
      throws Exception {
    switch (counterOf(command)) {
      case "decline" -> throw RejectedException.of("declined", "at index " + index);
      case "fail" -> throw new IllegalStateException("injected failure at index " + index);
      case "diverge" -> machine.store("process", ProcessHandle.current().pid());
      default -> {}
    }
  }

  /** Fails after its writes, which must be undone. */
  static class Sql extends Counters.Sql {
    Sql(SqlDatabase database) {
      super(database);
    }

    @Override
    protected Long apply(Command command, long index) throws Exception {
      Long result = super.apply(command, index);
      if (counterOf(command).equals("violate")) {
        update("INSERT INTO counters (name, amount) VALUES ('violate', 0)");
      }
      injectFault(this, command, index);
      return result;
    }
  }

  /** Fails after its writes, which must be undone. */
  static class Rocks extends Counters.Rocks {
    @Override
    protected Long apply(Command command, long index) throws Exception {
      Long result = super.apply(command, index);
      injectFault(this, command, index);
      return result;
    }
  }

  /** Fails before its writes, because a rejection does not undo them on the heap. */
  static class Memory extends Counters.Memory {
    @Override
    protected Long apply(Command command, long index) throws Exception {
      injectFault(this, command, index);
      return super.apply(command, index);
    }
  }
}
