// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shaped;
import dev.balsa.raft.service.shape.Shapes;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Warns of each {@link Since} above the supported version, which no group can ever reach. */
@NullMarked
public final class SinceScan {
  private final int supported;
  private final Warnings warnings;

  private SinceScan(int supported, Warnings warnings) {
    this.supported = supported;
    this.warnings = warnings;
  }

  /** Scans the machine's results and state, and the codecs from which requests are derived. */
  public static void scan(TypedControl control, List<Codec<?>> requests, Warnings warnings) {
    SinceScan scan = new SinceScan(control.supportedVersion(), warnings);
    for (Codec<?> codec : requests) {
      if (codec instanceof Shaped shaped) {
        scan.visit(shaped.shape(), shaped);
      }
    }
    if (control.settingsControl() instanceof Shapes.Source source) {
      scan.visit(source.ownShapes().results(), null);
      scan.visit(source.ownShapes().state(), null);
    }
  }

  /** For a type, constant or component that needs a higher version than the supported one. */
  public static Warning warning(String name, int since, int supported) {
    return new Warning(
        name + " needs version " + since,
        "The machine supports only version %s, so no group can ever use it. Correct its @Since, or return %s from supportedVersion()."
            .formatted(supported, since));
  }

  private void visit(Shape shape, @Nullable Shaped codec) {
    // A shape has no version for a type that is the root or a component.
    Since mark =
        codec == null || shape.parts().isEmpty()
            ? null
            : codec.typeOf(shape).getAnnotation(Since.class);
    if (mark != null && mark.value() > supported) {
      warnings.add(warning(shape.name(), mark.value(), supported));
      return;
    }
    for (Shape.Part part : shape.parts()) {
      if (part.since() > supported) {
        String owner = shape.kind() == Shape.Kind.SEALED ? "" : shape.name() + ".";
        warnings.add(warning(owner + part.name(), part.since(), supported));
      } else {
        visit(part.shape(), codec);
      }
    }
  }
}
