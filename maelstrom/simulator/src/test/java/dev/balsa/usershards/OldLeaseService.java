// SPDX-License-Identifier: Apache-2.0
package dev.balsa.usershards;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Chance;
import java.io.IOException;

/** Version 1, which neither sends nor decodes {@link Leases.Revoke}. */
final class OldLeaseService extends LeaseService {
  @Override
  public Codec<Leases.Command> commands() {
    return Codec.of(
        Leases.COMMANDS::write,
        in -> {
          Leases.Command command = Leases.COMMANDS.read(in);
          if (command instanceof Leases.Revoke) {
            throw new IOException("unknown command Revoke");
          }
          return command;
        });
  }

  @Override
  public Leases machine(long shard) {
    return new Leases(commands()) {
      @Override
      public int supportedVersion() {
        return 1;
      }
    };
  }

  @Override
  public Leases.Command command(Chance chance, long shard) {
    Leases.Command command = super.command(chance, shard);
    return command instanceof Leases.Revoke ? new Leases.CountExpired() : command;
  }
}
