// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberQueryTest {
  private static final Route ROUTE = new Route(new MemberId(1, 10), new MemberId(2, 20));
  private static final RequestId REQUEST = new RequestId(3, 4);
  private static final MemberQuery QUERY = new MemberQuery(ROUTE, REQUEST, true, 2, new byte[] {7});

  @Test
  void isComparedByContent() {
    MemberQuery same = new MemberQuery(ROUTE, REQUEST, true, 2, new byte[] {7});
    assertThat(QUERY).isEqualTo(same).hasSameHashCodeAs(same);
    Route back = new Route(ROUTE.to(), ROUTE.from());
    for (Object other :
        List.of(
            "text",
            new MemberQuery(back, REQUEST, true, 2, new byte[] {7}),
            new MemberQuery(ROUTE, new RequestId(3, 5), true, 2, new byte[] {7}),
            new MemberQuery(ROUTE, REQUEST, false, 2, new byte[] {7}),
            new MemberQuery(ROUTE, REQUEST, true, 1, new byte[] {7}),
            new MemberQuery(ROUTE, REQUEST, true, 2, new byte[] {8}))) {
      assertThat(QUERY).isNotEqualTo(other);
    }
  }

  @Test
  void showsTheSizeOfItsPayloadAndNotTheContent() {
    assertThat(QUERY.toString()).endsWith("isAnswer=true, topic=2, bytes=1]");
  }
}
