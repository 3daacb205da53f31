// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.examples.kv.store.KeyRange;
import java.util.ArrayList;
import java.util.List;

/**
 * Takes down what a stream is told, and has room for as many batches of events as the test says.
 */
final class RecordingSink implements WatchSink {
  /** What was said; batches as the events in them. */
  record Said(String what, long id, long revision, List<Event> events) {}

  final List<Said> said = new ArrayList<>();
  int room = Integer.MAX_VALUE;
  boolean mayHear = true;
  int readinessChecks;
  boolean breaks;
  boolean hasFailed;

  private void say(String what, long id, long revision) {
    said.add(new Said(what, id, revision, List.of()));
  }

  List<Said> of(long id) {
    return said.stream().filter(each -> each.id == id).toList();
  }

  /** What was said, without the events, as lines. */
  List<String> lines() {
    return said.stream().map(each -> each.what + " " + each.id + " @" + each.revision).toList();
  }

  @Override
  public boolean isReady() {
    readinessChecks++;
    return room > 0;
  }

  @Override
  public void created(long id, long revision) {
    say("created", id, revision);
  }

  @Override
  public void refused(long revision, String reason) {
    say("refused: " + reason, -1, revision);
  }

  @Override
  public boolean mayHear(long id, KeyRange keys) {
    return mayHear;
  }

  @Override
  public void events(long id, long revision, EventBatch batch, boolean mayFragment) {
    if (breaks) {
      throw new IllegalStateException("broken on purpose");
    }
    room--;
    try {
      WatchResponse response = WatchResponse.parseFrom(batch.encoded());
      said.add(new Said("events", id, revision, response.getEventsList()));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void canceled(long id, long revision) {
    say("canceled", id, revision);
  }

  @Override
  public void compacted(long id, long revision, long compactRevision) {
    say("compacted at " + compactRevision, id, revision);
  }

  @Override
  public void progress(long id, long revision) {
    say("progress", id, revision);
  }

  @Override
  public void progress(long revision) {
    say("progress", -1, revision);
  }

  @Override
  public void failed() {
    hasFailed = true;
  }
}
