// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.raft.digest.Sha256;
import java.security.MessageDigest;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An encoded answer with a tag that stands for it, so that a client need not send a large answer
 * back. The tag depends only on the bytes, and so holds on every host and across restarts.
 *
 * @param encoded null for a null answer; never changed
 * @param tag never empty, which stands for no answer yet
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // instances are not compared
record TaggedAnswer(byte @Nullable [] encoded, ByteString tag) {
  private static final TaggedAnswer NULL = new TaggedAnswer(null, ByteString.copyFromUtf8("null"));

  private static final ThreadLocal<MessageDigest> SHA_256 =
      ThreadLocal.withInitial(Sha256::newDigest);

  static TaggedAnswer of(byte @Nullable [] encoded) {
    // With a weaker hash, a writer could hide a change from the watchers.
    return encoded == null
        ? NULL
        : new TaggedAnswer(encoded, UnsafeByteOperations.unsafeWrap(SHA_256.get().digest(encoded)));
  }
}
