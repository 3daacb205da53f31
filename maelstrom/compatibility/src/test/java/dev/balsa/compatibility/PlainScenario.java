// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A host without the preset, with SQLite, H2, a schema that strict mode refuses, and RocksDB with
 * unsafe options. It is a sole voter, so no peer can supply what it fails to read.
 */
@NullMarked
final class PlainScenario implements Scenario {
  private static final List<Long> GROUPS = List.of(1L, 2L, 3L, 4L);

  private final Build release;
  private final PlainService service;
  private final ServiceMember member;

  PlainScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.release = release;
    service = new PlainService(home, addresses, GROUPS);
    member = service.members.get(0);
  }

  /** Makes two sales: one before a checkpoint, and one in the log after it. */
  @Override
  public void fill(Build writer, int round) throws IOException {
    restart(writer);
    service.awaitOnAll("level", "" + release.liftedLevel());
    service.sell(member, 2 * round - 1);
    service.awaitOnAll("snapshot", "ok");
    service.sell(member, 2 * round);
    close();
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    restart(reader);
    service.verify(member);
    service.awaitOnAll("level", "" + release.liftedLevel());
  }

  /** Neither the newest level nor the next start changes what the rows mean. */
  @Override
  public void finishUpgrade() throws IOException {
    service.sell(member, 3);
    service.awaitOnAll("raise", "ok");
    service.sell(member, 4);
    restart(Build.THIS_JVM);
    service.sell(member, 5);
    service.verify(member);
  }

  private void restart(Build build) throws IOException {
    close();
    service.start(member, build);
  }

  @Override
  public void close() {
    service.close();
  }
}
