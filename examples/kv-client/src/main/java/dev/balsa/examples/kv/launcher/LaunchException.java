// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import org.jspecify.annotations.NullMarked;

/** A member cannot be started, reached or stopped. The message is meant for the user. */
@NullMarked
public final class LaunchException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LaunchException(String message) {
    super(message);
  }

  LaunchException(String message, Exception cause) {
    super(message + " (" + cause + ")", cause);
  }
}
