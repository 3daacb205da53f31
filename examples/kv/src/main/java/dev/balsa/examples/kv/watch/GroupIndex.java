// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import dev.balsa.examples.kv.store.KeyRange;
import java.util.Arrays;
import java.util.Comparator;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Finds the groups whose range has a key. An interval tree: groups are ordered by their first key,
 * and each node knows the highest end in its subtree. Random priorities balance it (a treap), so a
 * change takes logarithmic time whatever keys clients choose. They do not affect any result.
 */
final class GroupIndex {
  private static final Comparator<byte[]> ENDS = Comparator.nullsLast(Arrays::compareUnsigned);

  private static final Comparator<WatchFilter> ORDER =
      Comparator.comparing((WatchFilter filter) -> filter.range().from(), Arrays::compareUnsigned)
          .thenComparing(filter -> filter.range().to(), ENDS)
          .thenComparing(WatchFilter::puts)
          .thenComparing(WatchFilter::deletes)
          .thenComparing(WatchFilter::previous);

  private Node root;

  /** Adds a group whose filter no other has. */
  void add(WatchGroup group) {
    root = add(root, group);
  }

  private static Node add(Node node, WatchGroup group) {
    if (node == null) {
      return new Node(group).link(null, null);
    }
    if (ORDER.compare(group.filter, node.group.filter) < 0) {
      Node left = add(node.left, group);
      return left.priority > node.priority
          ? left.link(left.left, node.link(left.right, node.right))
          : node.link(left, node.right);
    }
    Node right = add(node.right, group);
    return right.priority > node.priority
        ? right.link(node.link(node.left, right.left), right.right)
        : node.link(node.left, right);
  }

  /** Removes a group that was added. */
  void remove(WatchGroup group) {
    root = remove(root, group);
  }

  private static Node remove(Node node, WatchGroup group) {
    if (node.group == group) {
      return merge(node.left, node.right);
    }
    return ORDER.compare(group.filter, node.group.filter) < 0
        ? node.link(remove(node.left, group), node.right)
        : node.link(node.left, remove(node.right, group));
  }

  private static Node merge(Node lower, Node higher) {
    if (lower == null || higher == null) {
      return lower == null ? higher : lower;
    }
    return lower.priority > higher.priority
        ? lower.link(lower.left, merge(lower.right, higher))
        : higher.link(merge(lower, higher.left), higher.right);
  }

  /** Shows the groups whose range has this key. The visitor must not change the index. */
  void find(byte[] key, Consumer<WatchGroup> visitor) {
    find(root, key, visitor);
  }

  private static void find(Node node, byte[] key, Consumer<WatchGroup> visitor) {
    if (node == null || ENDS.compare(node.highestEnd, key) <= 0) {
      return;
    }
    find(node.left, key, visitor);
    KeyRange range = node.group.filter.range();
    if (Arrays.compareUnsigned(range.from(), key) <= 0) {
      if (ENDS.compare(key, range.to()) < 0) {
        visitor.accept(node.group);
      }
      find(node.right, key, visitor);
    }
  }

  private static final class Node {
    final WatchGroup group;
    final int priority = ThreadLocalRandom.current().nextInt();
    Node left;
    Node right;

    /** Null if a range in this subtree has no end. */
    byte[] highestEnd;

    Node(WatchGroup group) {
      this.group = group;
    }

    /** Sets the children, and returns this node. */
    Node link(Node newLeft, Node newRight) {
      left = newLeft;
      right = newRight;
      highestEnd = group.filter.range().to();
      cover(left);
      cover(right);
      return this;
    }

    private void cover(Node child) {
      if (child != null && ENDS.compare(child.highestEnd, highestEnd) > 0) {
        highestEnd = child.highestEnd;
      }
    }
  }
}
