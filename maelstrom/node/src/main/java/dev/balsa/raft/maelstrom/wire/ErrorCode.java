// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.wire;

/**
 * Maelstrom's errors, as far as this node answers with them. A definite one says that the request
 * was not and will never be carried out; after any other one the client must take it for possible.
 */
public enum ErrorCode {
  /** Definite: no such request. */
  NOT_SUPPORTED(10),
  /** Definite: nobody can carry it out now. Only for what was not appended to any log. */
  TEMPORARILY_UNAVAILABLE(11),
  /** Definite: the request makes no sense. */
  MALFORMED_REQUEST(12),
  /** Indefinite: it was begun, and what became of it is not known. */
  CRASH(13),
  /** Definite: there is no such key. */
  KEY_DOES_NOT_EXIST(20),
  /** Definite: the key has another value than the one expected. */
  PRECONDITION_FAILED(22),
  /** Definite: the state machine has rejected the request. */
  ABORT(14);

  private final int code;

  ErrorCode(int code) {
    this.code = code;
  }

  /** The number that travels. */
  public int code() {
    return code;
  }
}
