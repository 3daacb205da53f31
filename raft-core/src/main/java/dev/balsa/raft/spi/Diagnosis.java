// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import org.jspecify.annotations.NullMarked;

/**
 * An exception about lost or corrupt data. Its message can include general advice, which a program
 * that knows the deployment replaces with its own.
 */
@NullMarked
public interface Diagnosis {
  /** The message without the general advice. */
  String finding();

  /** The message of any failure, without the general advice of the causes that it quotes. */
  static String findingOf(Throwable failure) {
    String message = String.valueOf(failure.getMessage());
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof Diagnosis diagnosis) {
        message = message.replace(String.valueOf(cause.getMessage()), diagnosis.finding());
      }
    }
    return message;
  }
}
