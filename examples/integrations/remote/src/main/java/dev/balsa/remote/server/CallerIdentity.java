// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.service.Session;
import dev.balsa.remote.Caller;
import org.jspecify.annotations.NullMarked;

/**
 * Who sent a request.
 *
 * @param caller what the authorizer sees
 * @param owner to whom the request's sessions and keys are charged
 */
@NullMarked
record CallerIdentity(Caller caller, Session.Owner owner) {
  @Override
  public String toString() {
    return caller.toString();
  }
}
