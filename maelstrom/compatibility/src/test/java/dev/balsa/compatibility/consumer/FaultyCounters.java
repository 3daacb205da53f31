// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.RejectedException;
import java.lang.reflect.Method;
import java.sql.Connection;

/**
 * The machines of {@link Counters}, in which adding to these counters has another effect:
 *
 * <ul>
 *   <li>"decline" is rejected. The detail names the index, so a second run would give another.
 *   <li>"violate" violates a constraint, in the SQL machines.
 *   <li>"transact" commits a transaction, in the SQL machines. Below level 6 that is rejected.
 *   <li>"fail" halts the replica.
 *   <li>"diverge" stores the process id, so that the replicas differ.
 * </ul>
 */
public final class FaultyCounters {
  private FaultyCounters() {}

  public static Counters of(long shard) {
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
      } else if (counterOf(command).equals("transact")) {
        transact();
      }
      injectFault(this, command, index);
      return result;
    }

    private void transact() throws Exception {
      // d34fcf15 has no such method.
      Method lend = JdbcMachine.class.getDeclaredMethod("replicatedConnection");
      try (Connection connection = (Connection) lend.invoke(this)) {
        connection.setAutoCommit(false);
        store("committed", value("committed") + 1);
        connection.commit();
      }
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
