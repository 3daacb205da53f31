// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import static dev.balsa.compatibility.consumer.Requests.number;
import static dev.balsa.compatibility.consumer.Requests.ok;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;

/** The requests of {@link ShardHost} that write or read a backup. They end with its path. */
final class BackupRequests {
  private BackupRequests() {}

  static Object answer(Shards<?, ?, ?> shards, String[] words) {
    try {
      return switch (words[0]) {
        case "backup" -> describe(shards.backup(BackupWriter.to(file(words, 1))));
        case "verify" -> {
          try (InputStream in = Files.newInputStream(file(words, 1))) {
            yield describe(Backup.verify(in, progress -> {}));
          }
        }
        case "ids" ->
            Backup.open(file(words, 1)).info().parts().stream().map(BackupRequests::ids).toList();
        case "replace" -> {
          Backup backup = Backup.open(file(words, 2));
          yield ok(
              shards.restore(
                  number(words, 1), backup, Set.of(), RestoreOptions.DEFAULTS.replacing()));
        }
        default -> throw new IllegalArgumentException("unknown request: " + words[0]);
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The rest of the request, because a path may contain blanks. */
  private static Path file(String[] words, int first) {
    return Path.of(String.join(" ", Arrays.copyOfRange(words, first, words.length)));
  }

  private static String describe(BackupInfo backup) {
    return backup.id() + " " + backup.parts().stream().map(BackupRequests::describe).toList();
  }

  /** Not the record's toString, which changes when the record gains a component. */
  private static String describe(BackupPart part) {
    return "group=%s level=%s version=%s durable=%s cluster=%s index=%s at=%s lease=%s bytes=%s"
        .formatted(
            part.group(),
            part.featureLevel(),
            part.applicationVersion(),
            part.isDurable(),
            part.clusterId(),
            part.index(),
            part.takenAt(),
            part.leaseReads().lengthNanos(),
            part.bytes());
  }

  private static String ids(BackupPart part) {
    BackupPart.Source source = part.source();
    return "group=%s service=%s origin=%s permanent=%s"
        .formatted(part.group(), source.serviceText(), source.origin(), source.isPermanent());
  }
}
