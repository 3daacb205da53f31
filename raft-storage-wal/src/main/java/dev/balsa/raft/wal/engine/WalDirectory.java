// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.recovery.TornWrite;
import dev.balsa.raft.wal.segment.StateFile;
import java.io.IOException;
import java.util.random.RandomGenerator;

/** A directory in which a {@link Wal} is, or will be. */
public record WalDirectory(WalConfig config, RandomGenerator random) implements LogDirectory {
  @Override
  public boolean isFormatted() throws IOException {
    return config.repair()
        ? new LogReplacement(config, random).isFormatted()
        : Wal.isFormatted(config);
  }

  @Override
  public void format(long clusterId, long memberId) throws IOException {
    Wal.format(config, clusterId, memberId, random);
  }

  @Override
  public Wal open() throws IOException {
    return config.repair() ? new LogReplacement(config, random).open() : Wal.open(config);
  }

  @Override
  public Contents peek() throws IOException {
    StateFile stored = StateFile.readIfIntact(config);
    if (stored != null) {
      return new Contents(stored.clusterId(), stored.member().id(), stored.state().isRestoring());
    }
    WalConfig rehearsal =
        config
            .withFileSystem(new RehearsalFileSystem(config.fileSystem()))
            .withSpareExecutor(task -> {});
    try (Wal wal = LogOpener.open(rehearsal, null, false)) {
      return Contents.of(wal);
    } catch (StateLostException e) {
      // A start keeps such a log in place.
      TornWrite write = TornWrite.find(rehearsal);
      LogIdentity owner = write == null ? null : LogOpener.identityWithout(write, rehearsal, null);
      if (owner == null) {
        throw e;
      }
      return new Contents(owner.clusterId(), owner.member().id(), false);
    }
  }

  @Override
  public LogDirectory withRepair() {
    return new WalDirectory(config.withRepair(true), random);
  }
}
