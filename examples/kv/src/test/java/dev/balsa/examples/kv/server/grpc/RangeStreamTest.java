// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static dev.balsa.examples.kv.server.ServiceFixture.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RangeResponse;
import dev.balsa.examples.kv.proto.RangeStreamResponse;
import dev.balsa.examples.kv.proto.UserAddOptions;
import dev.balsa.examples.kv.server.ServiceFixture;
import io.grpc.Status;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A streamed range equals the same range in one response. */
@Timeout(300)
class RangeStreamTest {
  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @BeforeEach
  void fill() {
    for (int i = 10; i < 30; i++) {
      fixture.put("k" + i, "x".repeat(i == 15 ? 400_000 : 100_000));
    }
  }

  private static RangeRequest.Builder all() {
    return rangeRequest("k", "l");
  }

  private static RangeResponse merged(Iterator<RangeStreamResponse> chunks) {
    RangeResponse.Builder whole = RangeResponse.newBuilder();
    while (chunks.hasNext()) {
      assertThat(whole.clone().clearKvs().build())
          .as("before the last chunk")
          .isEqualTo(RangeResponse.getDefaultInstance());
      whole.mergeFrom(chunks.next().getRangeResponse());
    }
    return whole.build();
  }

  private RangeResponse streamed(RangeRequest.Builder request) {
    return merged(fixture.kv.rangeStream(request.build()));
  }

  private Iterator<RangeStreamResponse> begun() {
    Iterator<RangeStreamResponse> chunks = fixture.kv.rangeStream(all().build());
    assertThat(chunks.hasNext()).isTrue();
    return chunks;
  }

  @Test
  void chunksAddUpToTheResponseOfRange() {
    for (var request :
        List.of(
            all(),
            all().setKeysOnly(true),
            all().setCountOnly(true),
            all().setRevision(15),
            all().setRevision(-1).setSerializable(true),
            all().setSortOrder(RangeRequest.SortOrder.ASCEND),
            rangeRequest("k15", ""),
            rangeRequest("absent", ""),
            rangeRequest("k2", "\0"),
            rangeRequest("l", "k"))) {
      for (long limit : new long[] {-1, 0, 1, 2, 7, 20, Long.MAX_VALUE}) {
        request.setLimit(limit);
        assertThat(streamed(request)).isEqualTo(fixture.kv.range(request.build()));
      }
    }
  }

  @Test
  void laterWritesAreNotSeen() {
    RangeResponse before = fixture.kv.range(all().build());
    var chunks = begun();
    fixture.put("k27", "changed");
    fixture.put("k27a", "new");
    fixture.kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("k29")).build());
    assertThat(merged(chunks)).isEqualTo(before);
  }

  @Test
  void aCompactionEndsAStreamThatItOvertakes() {
    var chunks = begun();
    long revision = fixture.put("k29", "changed");
    fixture.kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    assertFails(KvError.COMPACTED, () -> merged(chunks));
    assertFails(KvError.COMPACTED, () -> streamed(all().setRevision(2)));
  }

  @Test
  void everyChunkNeedsThePermission() {
    var chunks = begun();
    fixture.auth.userAdd(
        AuthUserAddRequest.newBuilder()
            .setName("root")
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
    fixture.auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    fixture.auth.authEnable(AuthEnableRequest.getDefaultInstance());
    assertFails(KvError.USER_EMPTY, () -> merged(chunks));
    assertFails(KvError.USER_EMPTY, () -> streamed(all().setCountOnly(true)));
  }

  @Test
  void refusesWhatCannotBeStreamed() {
    assertFails(KvError.EMPTY_KEY, () -> streamed(rangeRequest("", "")));
    assertFails(KvError.FUTURE_REVISION, () -> streamed(all().setRevision(99)));
    for (var sorted :
        List.of(
            all().setSortOrder(RangeRequest.SortOrder.DESCEND),
            all().setSortTarget(RangeRequest.SortTarget.MOD))) {
      assertFails(
          Status.Code.UNIMPLEMENTED,
          "RangeStream does not support custom sort orders",
          () -> streamed(sorted));
    }
    assertFails(
        Status.Code.UNIMPLEMENTED,
        "RangeStream does not support revision filters",
        () -> streamed(all().setMinModRevision(1)));
  }
}
