// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Lets each connection to a name begin with another of its IP addresses. It keeps an order of its
 * own, because that of DNS may change with every answer.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class AddressRotation {
  private final Set<InetAddress> order = new LinkedHashSet<>();

  /** The name's current addresses, at least one, in the order for the next connection. */
  synchronized List<InetAddress> next(List<InetAddress> resolved) {
    order.retainAll(resolved);
    order.addAll(resolved);
    List<InetAddress> next = List.copyOf(order);
    order.remove(next.get(0));
    order.add(next.get(0));
    return next;
  }

  synchronized boolean hasSeveral() {
    return order.size() > 1;
  }
}
