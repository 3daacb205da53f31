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
 * enum or enum constant. A {@link TypedClient} rejects a command that contains it, without
 * proposing it, while the group uses a lower version.
 */
@NullMarked
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.FIELD})
public @interface Since {
  /** The version, from 1. */
  int value();
}
