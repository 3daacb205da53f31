// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.server.host.HostHealth;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Lowers the application's liveness and readiness to the host's. It publishes no events, which
 * would overwrite a state that Boot or the application has set.
 */
@NullMarked
final class HostAvailability extends ApplicationAvailabilityBean {
  private final Supplier<HostHealth> health;

  /** A supplier, because Spring may create a listener before the host can start. */
  HostAvailability(Supplier<HostHealth> health) {
    this.health = health;
  }

  @Override
  public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(
      Class<S> type) {
    AvailabilityChangeEvent<S> last = super.getLastChangeEvent(type);
    AvailabilityState state = last == null ? null : last.getState();
    if (ReadinessState.ACCEPTING_TRAFFIC.equals(state) && !health.get().isReady()) {
      return new AvailabilityChangeEvent<>(this, type.cast(ReadinessState.REFUSING_TRAFFIC));
    }
    if (LivenessState.CORRECT.equals(state) && health.get().isBroken()) {
      return new AvailabilityChangeEvent<>(this, type.cast(LivenessState.BROKEN));
    }
    return last;
  }
}
