// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import java.util.Objects;

/**
 * Where a message comes from and where it goes. A node keeps one per peer and shares it among all
 * its messages.
 *
 * @param from the sender, with its incarnation
 * @param to the receiver; its incarnation is 0 as long as the sender does not know it
 * @param founding the founding in the sender's log; {@link Founding#NONE} if it has none, or if its
 *     version or its transport sends none
 * @param isFounded whether the sender knows that founding to be committed
 */
public record Route(MemberId from, MemberId to, Founding founding, boolean isFounded) {
  public Route {
    Objects.requireNonNull(from, "from");
    Objects.requireNonNull(to, "to");
    isFounded &= !founding.isNone();
  }

  /** A route that names no founding. */
  public Route(MemberId from, MemberId to) {
    this(from, to, Founding.NONE, false);
  }

  /** The route of a message that the member with this status sends. */
  public static Route of(Status sender, MemberId to) {
    Founding founding = sender.membership().founding();
    return new Route(
        sender.self(), to, founding, founding.isCommittedAt(sender.hardState().commit()));
  }
}
