// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Leftover.Verdict;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * The catalog's stored bytes, as 1a2188a8 encodes them and as feature level 3 extends them. They
 * are derived from Java types, so an innocent edit of a record would change them.
 */
class CatalogFormatTest {
  private static final Configuration CONFIGURATION =
      new Configuration(new Founding(1, 2), new EntryId(3, 4), List.of(5L));
  private static final String CONFIGURATION_HEX =
      "0302000000000000000100000000000000020200000000000000030000000000000004"
          + "000000010000000000000005";
  private static final Leftover.Copy COPY =
      new Leftover.Copy(CONFIGURATION, true, new EntryId(6, 7), List.of(8L));
  private static final String COPY_HEX =
      "04" + CONFIGURATION_HEX + "010200000000000000060000000000000007000000010000000000000008";
  private static final List<Placement.Move> STEPS = List.of(new Placement.Move(3, 4, 0));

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
        Catalog.Image.CODEC,
        new Catalog.Image(
            new Catalog.State(Map.of(1L, shard), Set.of(11L), Set.of(12L)),
            Catalog.Extension.NONE,
            RaiseRefusals.NONE,
            ChosenSizes.NONE),
        "03000000010000000000000001090000000000000002000b4341544348494e475f55500000000100",
        "00000000000003030000000000000004000000000000000500000000000000060000000100000000",
        "000000070000000000000008010000000100000000000000090000000a0000000178000000010000",
        "00000000000b00000001000000000000000c");
  }

  @Test
  void level3Commands() throws IOException {
    assertStored(Change.CODEC, new Change.PinVoters(), "000950696e566f7465727300");
    assertStored(
        Change.CODEC,
        new Change.Resize(1, List.of(2L), STEPS),
        "0006526573697a650300000000000000010000000100000000000000020000000103000000000000",
        "000300000000000000040000000000000000");
    assertStored(
        Change.CODEC,
        new Change.Configured(1, 2, CONFIGURATION),
        "000a436f6e666967757265640300000000000000010000000000000002",
        CONFIGURATION_HEX);
    assertStored(
        Change.CODEC,
        new Change.Corrected(1, 2, CONFIGURATION, List.of(3L)),
        "0009436f727265637465640400000000000000010000000000000002",
        CONFIGURATION_HEX,
        "000000010000000000000003");
    assertStored(
        Change.CODEC,
        new Change.Recovered(1, CONFIGURATION, List.of(3L)),
        "00095265636f7665726564030000000000000001",
        CONFIGURATION_HEX,
        "000000010000000000000003");
    assertStored(
        Change.CODEC,
        new Change.Restore(1, 2, CONFIGURATION, Set.of(3L), new Founding(4, 5), List.of(6L)),
        "0007526573746f72650600000000000000010000000000000002",
        CONFIGURATION_HEX,
        "000000010000000000000003",
        "0200000000000000040000000000000005",
        "000000010000000000000006");
    assertStored(
        Change.CODEC,
        new Change.SetEmpty(1, 2, true),
        "0008536574456d707479030000000000000001000000000000000201");
    assertStored(
        Change.CODEC,
        new Change.Stored(1, 2, Optional.of(COPY)),
        "000653746f726564030000000000000001000000000000000201",
        COPY_HEX);
    assertStored(
        Change.CODEC,
        new Change.Decided(1, 2, 3, Verdict.CONTAINED),
        "000744656369646564040000000000000001000000000000000200000000000000030009434f4e54",
        "41494e4544");
  }

  @Test
  void level3State() throws IOException {
    Inventory inventory =
        new Inventory(
            CONFIGURATION, Set.of(9L), Map.of(10L, new Leftover(COPY, 11, Verdict.PENDING)), STEPS);
    Catalog catalog = new Catalog(1);
    catalog.restoreState(
        new Catalog.Image(
            new Catalog.State(Map.of(), Set.of(), Set.of()),
            new Catalog.Extension(Map.of(1L, inventory), true),
            RaiseRefusals.NONE,
            ChosenSizes.NONE));
    assertStored(
        Catalog.Image.CODEC,
        catalog.state(),
        "03000000000000000000000000030200000001000000000000000104",
        CONFIGURATION_HEX,
        "00000001000000000000000900000001000000000000000a03",
        COPY_HEX,
        "000000000000000b000750454e44494e470000000103000000000000000300000000000000040000",
        "00000000000001");
    assertThat(Verdict.values())
        .extracting(Enum::name)
        .contains(
            "PENDING",
            "MEMBER",
            "OTHER_FOUNDING",
            "DIVERGED",
            "COMPACTED",
            "CONTAINED",
            "DISCARDED");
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
