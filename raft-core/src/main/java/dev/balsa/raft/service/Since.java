// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.jspecify.annotations.NullMarked;

/**
 * Names the {@linkplain Versioned application version} that introduced a record, sealed interface,
 * enum, enum constant or trailing record component. A {@link TypedClient} rejects a command that
 * contains it, without proposing it, while the group uses a lower version.
 *
 * <p>A component has its default in older data: false, zero, or an empty string, array, {@code
 * Optional} or collection. The record's constructor must accept that, and a command with the
 * default needs no raise. Below the version, the component is left out of stored results and
 * snapshots, so a state must keep its default until then. A snapshot that would leave out another
 * value fails.
 */
@NullMarked
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.FIELD})
public @interface Since {
  /** The version, from 1. */
  int value();
}
