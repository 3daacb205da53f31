// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import dev.balsa.compatibility.consumer.Code;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The two hosts of {@link ShardScenario}, the answers that they must give, and the roles of their
 * further shards.
 */
final class ShardCluster {
  /** A SQLite shard whose rows make it refuse the migration to version 3. */
  static final long REFUSING = 5;

  /** A RocksDB shard that is restored while it serves. */
  static final long REPLACED = 7;

  /** The shards that a round adds. An id also chooses the database; see {@link Counters}. */
  record Round(int number) {
    /** On SQLite and the heap, with ordered sessions. */
    List<Long> ordered() {
      return List.of(edited(), 100L * number + 4);
    }

    /** The SQLite shard whose migration the reader edits. */
    long edited() {
      return 100L * number + 1;
    }

    long abandoned() {
      return 100L * number + 3;
    }

    /** On SQLite in round 1, and on H2 in round 2. */
    long deleted() {
      return 100L * number + 4 + number;
    }

    long diverged() {
      return 100L * number + 7;
    }

    long growing() {
      return 100L * number + 11;
    }

    /** The application version to which this round migrates, from level 4. */
    int version() {
      return number + 2;
    }
  }

  final int level;
  final Path home;
  final ShardService service;
  final ServiceMember first;
  final ServiceMember second;

  /** The state of the shards, which both hosts and a restored cluster must have. */
  final Answers inBackup;

  /** The catalog and the configurations, which a restore changes. */
  final Answers onBothHosts;

  /** Single values that {@link ShardScenario} looks up by name. */
  final Answers notes;

  ShardCluster(Build release, Path home, List<String> addresses) throws IOException {
    this.level = release.featureLevel();
    this.home = home;
    service = new ShardService(home, release, addresses);
    first = service.hosts.get(0);
    second = service.hosts.get(1);
    inBackup = new Answers(home.resolve("in-backup.txt"));
    onBothHosts = new Answers(home.resolve("on-both-hosts.txt"));
    notes = new Answers(home.resolve("notes.txt"));
  }

  Path backup(Round round) {
    return home.resolve("backup-" + round.number() + ".tar");
  }

  /** Kills the host if it runs. */
  void start(ServiceMember host, Build build, Code code) throws IOException {
    start(host, build, code, "");
  }

  /** Unless {@code backup} is empty, the host first restores that file. */
  void start(ServiceMember host, Build build, Code code, String backup) throws IOException {
    host.kill();
    Code stored =
        switch (level) {
          case 2 -> Code.WITHOUT_PRESET;
          case 3 -> Code.WITHOUT_MIGRATIONS;
          default -> code;
        };
    service.start(host, build, stored, backup);
  }

  void verifyAnswers() {
    service.hosts.forEach(inBackup::verify);
    service.hosts.forEach(onBothHosts::verify);
  }
}
