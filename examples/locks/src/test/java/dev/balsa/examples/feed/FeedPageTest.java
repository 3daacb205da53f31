// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.feed;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.feed.Inventory.Add;
import dev.balsa.examples.feed.Inventory.Answer;
import dev.balsa.examples.feed.Inventory.Change;
import dev.balsa.examples.feed.Inventory.ChangesAfter;
import dev.balsa.examples.feed.Inventory.Copy;
import dev.balsa.examples.feed.Inventory.CopyAll;
import dev.balsa.examples.feed.Inventory.Cursor;
import dev.balsa.examples.feed.Inventory.Page;
import dev.balsa.examples.feed.Inventory.Query;
import dev.balsa.examples.feed.Inventory.Status;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.Watch;
import dev.balsa.server.BalsaServer;
import dev.balsa.server.StoppedMember;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of this example's page change-feed.md. */
@Tag("slow")
@Timeout(300)
class FeedPageTest {
  @TempDir Path directory;
  private BalsaServer<Add, Long, Inventory> server;
  private RemoteClient<Add, Long, Query, Answer> client;
  private Map<String, Long> view = new HashMap<>();

  Cursor advance(Cursor cursor) throws Exception {
    Page page;
    try (Watch<Page> watch = client.observe(new ChangesAfter(cursor))) {
      page = watch.until(p -> p.status() != Status.CONTINUES || !p.changes().isEmpty()).get();
    }
    if (page.status() != Status.CONTINUES) {
      return reload();
    }
    for (Change change : page.changes()) {
      view.put(change.item(), change.total());
      cursor = change.cursor();
    }
    return cursor;
  }

  Cursor reload() throws Exception {
    Copy copy = client.ask(new CopyAll()).get();
    view = new HashMap<>(copy.totals());
    return copy.cursor();
  }

  @Test
  void theFeedHasNoRetriesOrRejectionsAndContinuesAfterARestart() throws Exception {
    start("data");
    Cursor first = reload();
    client.proposeOnce("order-1", new Add("nails", 5)).get();
    client.proposeOnce("order-1", new Add("nails", 5)).get();
    assertThatThrownBy(() -> add("nails", -9)).hasMessageContaining("short");
    Cursor cursor = advance(first);
    assertThat(cursor.number()).isOne();

    stop();
    start("data");
    add("nails", 2);
    assertThat(client.ask(new ChangesAfter(first)).get().changes())
        .extracting(Change::total)
        .containsExactly(5L, 7L);
    assertThat(statusOf(cursor)).isEqualTo(Status.CONTINUES);
    advance(cursor);
    assertThat(view).isEqualTo(Map.of("nails", 7L));
  }

  @Test
  void aCursorNoticesARestoreAndARewindAlsoOnceItsNumberIsUsedAgain() throws Exception {
    start("data");
    add("nails", 1);
    Cursor inBackup = reload();
    Path backup = directory.resolve("backup.tar");
    server.group().node().backup(BackupWriter.to(backup));
    long bad = add("bolts", 100);
    add("nails", 1);
    Cursor cursor = advance(inBackup);
    stop();

    start("restored", "--restore-from=" + backup, "--cluster-token=restore-1");
    assertThat(statusOf(inBackup)).isEqualTo(Status.CONTINUES);
    assertThat(statusOf(cursor)).isEqualTo(Status.OTHER_HISTORY);
    add("screws", 3);
    add("nails", 1); // the same number and content as the consumer's last change
    assertThat(statusOf(cursor)).isEqualTo(Status.OTHER_HISTORY);
    stop();

    Path rewound = directory.resolve("rewound.tar.gz");
    StoppedMember.in(directory.resolve("data"))
        .rewind(new Inventory(), backup, UndoOptions.without(bad), rewound);
    start("rewound", "--restore-from=" + rewound, "--cluster-token=restore-2");
    add("screws", 3);
    assertThat(statusOf(cursor)).isEqualTo(Status.OTHER_HISTORY);
    assertThat(statusOf(advance(cursor))).isEqualTo(Status.CONTINUES);
    assertThat(view).isEqualTo(Map.of("nails", 2L, "screws", 3L));
  }

  @Test
  void aConsumerThatFallsTooFarBehindLearnsOfTheGap() {
    Inventory inventory = new Inventory();
    var fromStart = new ChangesAfter(((Copy) inventory.answer(new CopyAll())).cursor());
    for (int index = 1; index < Inventory.KEPT; index++) {
      inventory.apply(new Add("nails", 1), index);
    }
    assertThat(((Page) inventory.answer(fromStart)).changes()).hasSize(1000);
    inventory.apply(new Add("nails", 1), Inventory.KEPT);
    Inventory restored = new Inventory();
    restored.restoreState(inventory.state());
    assertThat(((Page) restored.answer(fromStart)).status()).isEqualTo(Status.GAP);
  }

  private long add(String item, long amount) throws Exception {
    return client.execute(new Add(item, amount)).get().index();
  }

  private Status statusOf(Cursor cursor) throws Exception {
    return client.ask(new ChangesAfter(cursor)).get().status();
  }

  private void start(String name, String... further) throws Exception {
    List<String> settings = new ArrayList<>(List.of(further));
    settings.addAll(
        List.of(
            "--id=1",
            "--data-dir=" + directory.resolve(name),
            "--members=1=127.0.0.1:0",
            "--remote.bind=127.0.0.1:0",
            "--wal.segment-bytes=1MB",
            "--node.request-timeout=" + DEADLINE_SECONDS + "s"));
    server =
        BalsaServer.of(Inventory.PROTOCOL, new Inventory(), Inventory::answer)
            .start(settings.toArray(String[]::new));
    awaitSettled(server.group().node());
    client =
        RemoteClient.builder(server.remoteAddress()).timeout(DEADLINE).build(Inventory.PROTOCOL);
  }

  @AfterEach
  void stop() {
    if (server != null) {
      client.close();
      server.close();
    }
  }
}
