// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.service.Session;
import dev.balsa.raft.tls.pem.Subjects;
import dev.balsa.remote.Caller;
import dev.balsa.remote.common.Failures;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Who sent a request.
 *
 * @param caller what the authorizer sees
 * @param owner to whom the request's sessions and keys are charged
 * @param revocation null without TLS
 */
@NullMarked
record CallerIdentity(Caller caller, Session.Owner owner, @Nullable RevocationCheck revocation) {
  @Override
  public String toString() {
    return caller
        .certificate()
        .map(Subjects::textOf)
        .map(Failures::oneLine)
        .orElseGet(caller::toString);
  }
}
