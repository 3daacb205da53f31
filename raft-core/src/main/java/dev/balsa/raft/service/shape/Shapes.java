// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.shape;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The shapes of a machine's three codecs. Immutable.
 *
 * @param version the application version above which parts were left out
 * @param isProvisional whether only a majority has stated them, because a member was down
 */
@NullMarked
public record Shapes(
    int version, boolean isProvisional, Shape commands, Shape results, Shape state) {
  /** No codec is derived. */
  public static final Shapes NONE = new Shapes(0, false, Shape.OPAQUE, Shape.OPAQUE, Shape.OPAQUE);

  /** Larger shapes are not recorded, because they travel in one message. */
  public static final int MAX_BYTES = 256 << 10;

  /** Lets the simulator read the shapes of a machine, from its settings. */
  public interface Source {
    /** Those of this member's code, with the parts of all versions. */
    Shapes ownShapes();
  }

  /** All that a binary knows, of any version. */
  public static Shapes of(Shape commands, Shape results, Shape state) {
    return new Shapes(0, false, commands, results, state).at(Integer.MAX_VALUE);
  }

  /**
   * What a group may contain at an application version. Later parts are not recorded, so a binary
   * that adds them can be rolled back until the raise.
   */
  public Shapes at(int inUse) {
    return roots().stream().allMatch(Shape.OPAQUE::equals)
        ? NONE
        : new Shapes(inUse, false, commands.at(inUse), results.at(inUse), state.at(inUse));
  }

  public Shapes provisional() {
    return equals(NONE) ? NONE : new Shapes(version, true, commands, results, state);
  }

  /** Why a binary with these shapes must not run a group with those; null if it may. */
  public @Nullable String conflictWith(Shapes recorded) {
    List<String> roles = List.of("commands", "results", "state");
    for (int i = 0; i < roles.size(); i++) {
      String conflict = roots().get(i).conflictWith(recorded.roots().get(i), recorded.version);
      if (conflict != null) {
        return "in its " + roles.get(i) + ", " + conflict;
      }
    }
    return null;
  }

  /** Whether the same codecs are derived, and these shapes have no conflict with those. */
  public boolean isExtensionOf(Shapes base) {
    return commands.kind() == base.commands.kind()
        && results.kind() == base.results.kind()
        && state.kind() == base.state.kind()
        && conflictWith(base) == null;
  }

  public boolean isRecordable() {
    return roots().stream().allMatch(root -> root.depth() <= Shape.MAX_DEPTH)
        && bytes().length <= MAX_BYTES;
  }

  private List<Shape> roots() {
    return List.of(commands, results, state);
  }

  public byte[] bytes() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeInt(isProvisional ? -version : version);
      for (Shape root : roots()) {
        root.write(out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  public static Shapes read(DataInputStream in) throws IOException {
    int version = in.readInt();
    return new Shapes(
        Math.abs(version), version < 0, Shape.read(in, 1), Shape.read(in, 1), Shape.read(in, 1));
  }
}
