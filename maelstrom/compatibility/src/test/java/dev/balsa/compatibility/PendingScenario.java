// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.order;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A SQLite group that two of its three founders have run without the preset. Its feature level was
 * still pending, so its commands were logged at level 0, before any settings.
 */
@NullMarked
final class PendingScenario implements Scenario {
  private final PlainService service;
  private final List<ServiceMember> early;

  PendingScenario(Path home, List<String> addresses) throws IOException {
    service = new PlainService(home, addresses, List.of(1L));
    early = service.members.subList(0, 2);
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    restart(reader);
    early.forEach(service::verify);
    service.awaitOnAll("level", "" + Build.LOWEST_LEVEL);
  }

  /** The last founder starts empty, so only the log shows it that the group is not a new one. */
  @Override
  public void finishUpgrade() throws IOException {
    service.sell(early.get(0), 3);
    ServiceMember late = service.members.get(2);
    service.start(late, Build.THIS_JVM);
    order(late, "create 1");
    service.awaitOnAll("level", "" + Build.LOWEST_LEVEL);
    service.sell(late, 4);
    service.members.forEach(service::verify);
    ShardService.await(late, "check 1", "EQUAL");
  }

  private void restart(Build build) throws IOException {
    close();
    for (ServiceMember member : early) {
      service.start(member, build);
    }
  }

  @Override
  public void close() {
    service.close();
  }
}
