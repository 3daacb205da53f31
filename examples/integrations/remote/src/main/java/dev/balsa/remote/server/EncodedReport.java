// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.spi.Report;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** A report whose answer is encoded on the thread that computes it, and within its limits. */
@NullMarked
record EncodedReport<A>(
    Report<? extends A> report, Function<Supplier<? extends A>, Optional<byte[]>> encoder)
    implements Report<Optional<byte[]>> {
  @Override
  public Optional<byte[]> run() {
    return encoder.apply(report::run);
  }

  @Override
  public Optional<Detached<Optional<byte[]>>> detach(Runnable onStateGone) {
    return report
        .detach(onStateGone)
        .map(state -> new Detached<>(() -> encoder.apply(state.answer()), state.release()));
  }
}
