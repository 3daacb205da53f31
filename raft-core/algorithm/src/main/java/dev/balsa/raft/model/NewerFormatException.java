// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

/**
 * These bytes have a version or a flag that this program does not know. If a checksum has vouched
 * for them, a newer program wrote them, and nothing is damaged.
 */
public final class NewerFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** For this version or flag, such as "version 2". */
  public NewerFormatException(String what) {
    super(what + ", which this program does not know");
  }
}
