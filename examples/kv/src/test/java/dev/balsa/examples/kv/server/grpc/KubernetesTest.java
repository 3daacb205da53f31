// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.Compare;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.proto.KeyValue;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.TxnResponse;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.examples.kv.server.ServiceFixture;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The requests that Kubernetes' API server sends, in exactly these shapes, and what it relies on in
 * the answers. It sends no others.
 */
@Timeout(60)
class KubernetesTest {
  private static final String PODS = "/registry/pods/";
  private static final String PODS_END = "/registry/pods0";

  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  // ---------------------------------------------------------------- its transactions

  private static Compare modified(String key, long revision) {
    return Compare.newBuilder()
        .setTarget(Compare.CompareTarget.MOD)
        .setKey(bytes(key))
        .setModRevision(revision)
        .build();
  }

  private static RequestOp put(String key, String value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).setLease(lease))
        .build();
  }

  private static RequestOp get(String key) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private static RequestOp delete(String key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private TxnResponse create(String key, String value, long lease) {
    return fixture.kv.txn(
        TxnRequest.newBuilder()
            .addCompare(modified(key, 0))
            .addSuccess(put(key, value, lease))
            .build());
  }

  private TxnResponse update(String key, String value, long revision) {
    return fixture.kv.txn(
        TxnRequest.newBuilder()
            .addCompare(modified(key, revision))
            .addSuccess(put(key, value, 0))
            .addFailure(get(key))
            .build());
  }

  private TxnResponse delete(String key, long revision) {
    return fixture.kv.txn(
        TxnRequest.newBuilder()
            .addCompare(modified(key, revision))
            .addSuccess(delete(key))
            .addFailure(get(key))
            .build());
  }

  /** What a conditional write found instead, which it goes on from. */
  private static KeyValue found(TxnResponse reply) {
    assertThat(reply.getSucceeded()).isFalse();
    return reply.getResponses(0).getResponseRange().getKvs(0);
  }

  @Test
  void anObjectIsCreatedOnce() {
    TxnResponse created = create(PODS + "a", "1", 0);
    assertThat(created.getSucceeded()).isTrue();
    assertThat(created.getHeader().getRevision()).isEqualTo(2);
    assertThat(created.getResponses(0).getResponsePut().getHeader().getRevision()).isEqualTo(2);
    TxnResponse again = create(PODS + "a", "2", 0);
    assertThat(again.getSucceeded()).isFalse();
    assertThat(again.getResponsesList()).isEmpty();
    assertThat(again.getHeader().getRevision()).isEqualTo(2);
  }

  @Test
  void anUpdateIsForTheVersionThatWasSeen() {
    long seen = create(PODS + "a", "1", 0).getHeader().getRevision();
    long newer = update(PODS + "a", "2", seen).getHeader().getRevision();
    assertThat(newer).isEqualTo(seen + 1);
    KeyValue current = found(update(PODS + "a", "3", seen));
    assertThat(current.getModRevision()).isEqualTo(newer);
    assertThat(current.getValue()).isEqualTo(bytes("2"));
    assertThat(update(PODS + "a", "3", current.getModRevision()).getSucceeded()).isTrue();
    // With 0 it creates, and reads if there is one.
    assertThat(update(PODS + "b", "1", 0).getSucceeded()).isTrue();
    assertThat(found(update(PODS + "b", "2", 0)).getValue()).isEqualTo(bytes("1"));
  }

  @Test
  void soIsADeletion() {
    long seen = create(PODS + "a", "1", 0).getHeader().getRevision();
    long newer = update(PODS + "a", "2", seen).getHeader().getRevision();
    assertThat(found(delete(PODS + "a", seen)).getModRevision()).isEqualTo(newer);
    TxnResponse deleted = delete(PODS + "a", newer);
    assertThat(deleted.getSucceeded()).isTrue();
    assertThat(deleted.getResponses(0).getResponseDeleteRange().getDeleted()).isEqualTo(1);
    assertThat(deleted.getHeader().getRevision()).isEqualTo(newer + 1);
    TxnResponse gone = delete(PODS + "a", newer);
    assertThat(gone.getResponses(0).getResponseRange().getKvsList()).isEmpty();

    create(PODS + "b", "last words", 0);
    TxnResponse unconditional =
        fixture.kv.txn(
            TxnRequest.newBuilder()
                .addSuccess(get(PODS + "b"))
                .addSuccess(delete(PODS + "b"))
                .build());
    assertThat(unconditional.getResponses(0).getResponseRange().getKvs(0).getValue())
        .isEqualTo(bytes("last words"));
    assertThat(unconditional.getResponses(1).getResponseDeleteRange().getDeleted()).isEqualTo(1);
  }

  // ---------------------------------------------------------------- its lists

  private RangeResponse page(ByteString from, long revision, int limit) {
    return fixture.kv.range(
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(bytes(PODS_END))
            .setLimit(limit)
            .setRevision(revision)
            .build());
  }

  @Test
  void aListIsOneMomentHoweverManyPagesItTakes() {
    for (int i = 10; i < 35; i++) {
      create(PODS + i, "old", 0);
    }
    RangeResponse page = page(bytes(PODS), 0, 10);
    long revision = page.getHeader().getRevision();
    List<KeyValue> all = new ArrayList<>(page.getKvsList());
    assertThat(page.getCount()).isEqualTo(25);
    while (page.getMore()) {
      fixture.put(PODS + (34 - all.size()), "new");
      fixture.put(PODS + "9" + all.size(), "newer than the list");
      ByteString last = all.get(all.size() - 1).getKey();
      page = page(last.concat(ByteString.copyFrom(new byte[1])), revision, 10);
      all.addAll(page.getKvsList());
    }
    assertThat(all).hasSize(25).allMatch(kv -> kv.getValue().equals(bytes("old")));
    assertThat(
            fixture
                .kv
                .range(
                    RangeRequest.newBuilder()
                        .setKey(bytes(PODS))
                        .setRangeEnd(bytes(PODS_END))
                        .setCountOnly(true)
                        .build())
                .getCount())
        .isGreaterThan(25);
  }

  /** By this very text it knows that a list or a watch has to begin anew. */
  @Test
  void whatIsTooOldIsSaidInItsWords() {
    long old = create(PODS + "a", "1", 0).getHeader().getRevision();
    long now = update(PODS + "a", "2", old).getHeader().getRevision();
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(now).build());
    assertFails(
        Status.Code.OUT_OF_RANGE,
        "etcdserver: mvcc: required revision has been compacted",
        () -> page(bytes(PODS), old, 10));
    WatchClient client = watch(PODS, PODS_END, old);
    assertThat(client.response().getCreated()).isTrue();
    WatchResponse end = client.response();
    assertThat(end.getCanceled()).isTrue();
    assertThat(end.getCompactRevision()).isEqualTo(now);
  }

  /** Of several API servers, the one whose transaction succeeds compacts; the others watch it. */
  @Test
  void oneOfThemCompacts() {
    String key = "compact_rev_key";
    WatchClient others = watch(key, "", 0);
    assertThat(others.response().getCreated()).isTrue();
    TxnRequest.Builder claim =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setTarget(Compare.CompareTarget.VERSION)
                    .setKey(bytes(key))
                    .setVersion(0))
            .addSuccess(put(key, "1", 0))
            .addFailure(get(key));
    assertThat(fixture.kv.txn(claim.build()).getSucceeded()).isTrue();
    assertThat(found(fixture.kv.txn(claim.build())).getVersion()).isEqualTo(1);
    assertThat(others.response().getEvents(0).getKv().getValue()).isEqualTo(bytes("1"));
    long revision = fixture.put("a", "1");
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    assertThat(fixture.machine.state().compactRevision()).isEqualTo(revision);
  }

  // ---------------------------------------------------------------- its watches

  private WatchClient watch(String from, String to, long start) {
    WatchClient client = new WatchClient(ServiceFixture.wantingLeader(fixture.watch));
    client.create(
        WatchCreateRequest.newBuilder()
            .setKey(bytes(from))
            .setRangeEnd(bytes(to))
            .setStartRevision(start)
            .setPrevKv(true)
            .setProgressNotify(true));
    return client;
  }

  /** Events until one at this revision has come; reports of progress aside. */
  private static List<Event> until(WatchClient client, long revision) {
    List<Event> events = new ArrayList<>();
    while (events.isEmpty() || events.get(events.size() - 1).getKv().getModRevision() < revision) {
      events.addAll(client.response().getEventsList());
    }
    return events;
  }

  /** It gives up a watch with an event that does not say what was there before. */
  @Test
  void eachEventSaysWhatWasThereUnlessItCreates() {
    long created = create(PODS + "a", "1", 0).getHeader().getRevision();
    long updated = update(PODS + "a", "2", created).getHeader().getRevision();
    long deleted = delete(PODS + "a", updated).getHeader().getRevision();
    // The worst case: it has listed at the revision of a compaction, and watches from the next on.
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(created).build());
    fixture.timer.advance(100);
    List<Event> events = until(watch(PODS, PODS_END, created + 1), deleted);
    assertThat(events).hasSize(2);
    assertThat(events.get(0).getPrevKv().getValue()).isEqualTo(bytes("1"));
    assertThat(events.get(1).getType()).isEqualTo(Event.EventType.DELETE);
    assertThat(events.get(1).getPrevKv().getValue()).isEqualTo(bytes("2"));
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(updated).build());
    fixture.timer.advance(100);
    assertThat(until(watch(PODS, PODS_END, updated + 1), deleted).get(0).getPrevKv().getValue())
        .isEqualTo(bytes("2"));
  }

  /** Caches that wait until they are as new as a read ask for progress, and believe the answer. */
  @Test
  void progressIsToldWhenAllBeforeItWasTold() {
    WatchClient client = watch(PODS, PODS_END, 0);
    assertThat(client.response().getCreated()).isTrue();
    long heard = 0;
    for (int i = 0; i < 50; i++) {
      long last = create(PODS + i, "x", 0).getHeader().getRevision();
      long elsewhere = fixture.put("/registry/nodes/n", "" + i);
      client.askForProgress();
      while (true) {
        WatchResponse response = client.response();
        if (response.getWatchId() == -1) {
          assertThat(response.getHeader().getRevision()).isGreaterThanOrEqualTo(elsewhere);
          break;
        }
        if (response.getEventsCount() > 0) {
          heard = response.getEvents(0).getKv().getModRevision();
        }
      }
      assertThat(heard).as("the event before the report of progress").isEqualTo(last);
    }
  }

  /** Events of its own have a lease in common, a thousand of them. */
  @Test
  @Tag("slow")
  void whatGoesTogetherIsToldTogether() {
    long lease =
        fixture.lease.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3_600).build()).getID();
    assertThat(lease).isPositive();
    for (int i = 0; i < 1_000; i++) {
      create("/registry/events/" + i, "x", lease);
    }
    long last = fixture.machine.state().revision();
    WatchClient client = watch("/registry/events/", "/registry/events0", last + 1);
    assertThat(client.response().getCreated()).isTrue();
    fixture.timer.advance(3_601_000);
    WatchResponse gone = client.response();
    while (gone.getEventsCount() == 0) {
      gone = client.response();
    }
    assertThat(gone.getEventsList())
        .hasSize(1_000)
        .allMatch(event -> event.getKv().getModRevision() == last + 1 && event.hasPrevKv());
  }

  // ---------------------------------------------------------------- what it finds out first

  /** It reads from its caches only if the server is new enough to tell progress truthfully. */
  @Test
  void theVersionSaysThatProgressCanBeBelieved() {
    assertThat(fixture.maintenance.status(StatusRequest.getDefaultInstance()).getVersion())
        .isEqualTo("3.7.1");
  }

  /** Newer ones have their lists streamed. */
  @Test
  void aListCanBeStreamed() {
    fixture.put(PODS + "a", "1");
    RangeRequest list = ServiceFixture.rangeRequest(PODS, PODS_END).build();
    assertThat(fixture.kv.rangeStream(list).next().getRangeResponse())
        .isEqualTo(fixture.kv.range(list));
  }
}
