// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.wal.fs.RehearsalFileSystem;
import dev.balsa.raft.wal.segment.StateFile;
import java.io.IOException;
import java.util.random.RandomGenerator;

/** A directory in which a {@link Wal} is, or will be. */
record WalDirectory(WalConfig config, RandomGenerator random) implements LogDirectory {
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
    try (Wal wal = LogOpener.openForHost(rehearsal, false)) {
      return Contents.of(wal);
    }
  }

  @Override
  public LogDirectory withRepair() {
    return new WalDirectory(config.withRepair(true), random);
  }
}
