// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * The catalog's stored bytes, as 1a2188a8 encodes them. They are derived from Java types, so an
 * innocent edit of a record would change them.
 */
class CatalogFormatTest {
  private static <T> void assertStored(Codec<T> codec, T value, String... hex) throws IOException {
    String expected = String.join("", hex);
    assertThat(HexFormat.of().formatHex(codec.encode(value))).as("%s", value).isEqualTo(expected);
    assertThat(codec.decode(HexFormat.of().parseHex(expected))).isEqualTo(value);
  }

  @Test
  void commands() throws IOException {
    assertStored(
        Change.CODEC,
        new Change.Create(1, List.of(2L, 3L), true),
        "0006437265617465030000000000000001000000020000000000000002000000000000000301");
    assertStored(
        Change.CODEC,
        new Change.Move(1, 2, 3),
        "00044d6f766503000000000000000100000000000000020000000000000003");
    assertStored(
        Change.CODEC,
        new Change.DrainMove(new Change.Move(1, 2, 3)),
        "0009447261696e4d6f76650103000000000000000100000000000000020000000000000003");
    assertStored(
        Change.CODEC, new Change.CancelMove(1), "000a43616e63656c4d6f7665010000000000000001");
    assertStored(Change.CODEC, new Change.Delete(1), "000644656c657465010000000000000001");
    assertStored(
        Change.CODEC,
        new Change.SetDraining(1, true),
        "000b536574447261696e696e6702000000000000000101");
    assertStored(
        Change.CODEC, new Change.RemoveHost(1), "000a52656d6f7665486f7374010000000000000001");
    assertStored(
        Change.CODEC,
        new Change.Cleaned(1, 2, 3),
        "0007436c65616e656403000000000000000100000000000000020000000000000003");
    assertStored(
        Change.CODEC,
        new Change.Serving(1, 2, 3, List.of(4L)),
        "000753657276696e6704000000000000000100000000000000020000000300000001000000000000",
        "0004");
    assertStored(
        Change.CODEC,
        new Change.Joined(1, 2, 3),
        "00064a6f696e656403000000000000000100000000000000020000000000000003");
    assertStored(
        Change.CODEC,
        new Change.Promoted(1, 2),
        "000850726f6d6f7465640200000000000000010000000000000002");
    assertStored(
        Change.CODEC,
        new Change.MoveEnded(1, 2, true),
        "00094d6f7665456e646564030000000000000001000000000000000201");
    assertStored(
        Change.CODEC,
        new Change.Blocked(1, 2, Phase.JOINING, "x"),
        "0007426c6f636b6564040000000000000001000000000000000200074a4f494e494e470000000178");
  }

  @Test
  void results() throws IOException {
    Codec<Change.Outcome> codec = Codec.of(Change.Outcome.class);
    assertStored(
        codec, new Change.Outcome(Optional.empty(), "", 1), "0300000000000000000000000001");
    assertStored(
        codec,
        new Change.Outcome(Optional.of(ShardException.Reason.BUSY), "x", 0),
        "030100044255535900000001780000000000000000");
  }

  @Test
  void state() throws IOException {
    Placement shard =
        new Placement(
            2,
            Phase.CATCHING_UP,
            List.of(3L),
            new Placement.Move(4, 5, 6),
            Map.of(7L, 8L),
            true,
            Set.of(9L),
            10,
            "x");
    assertStored(
        Codec.of(Catalog.State.class),
        new Catalog.State(Map.of(1L, shard), Set.of(11L), Set.of(12L)),
        "03000000010000000000000001090000000000000002000b4341544348494e475f55500000000100",
        "00000000000003030000000000000004000000000000000500000000000000060000000100000000",
        "000000070000000000000008010000000100000000000000090000000a0000000178000000010000",
        "00000000000b00000001000000000000000c");
  }

  /** An enum constant is stored by its name. */
  @Test
  void constants() {
    assertThat(Phase.values())
        .extracting(Enum::name)
        .contains(
            "CREATING", "READY", "JOINING", "CATCHING_UP", "REMOVING", "CANCELLING", "DELETED");
    assertThat(ShardException.Reason.values())
        .extracting(Enum::name)
        .contains(
            "UNKNOWN_SHARD",
            "DELETED",
            "UNKNOWN_HOST",
            "NOT_HERE",
            "BUSY",
            "NO_QUORUM",
            "INVALID",
            "CANCELLED");
  }
}
