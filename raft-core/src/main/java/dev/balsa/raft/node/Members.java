// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.spi.Transport;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The first members of a cluster: who they are and where they listen for each other.
 *
 * <p>A member's {@linkplain Member#context() context} is its address, and after the first line
 * break whatever the user wants to say of it: {@link #addressOf} and {@link #noteOf} take it apart.
 *
 * <p>White space around an address is dropped. Its syntax is the {@link Transport}'s: a node
 * validates and normalizes the addresses when it founds a cluster with them.
 */
public final class Members {
  /** Only a comma before the next id separates, because a transport's address may contain one. */
  private static final Pattern SEPARATOR = Pattern.compile("\\s*,\\s*(?=\\d+\\s*=)");

  private final List<Member> members;

  /** The addresses exactly as they were given, by id. The cluster id is a hash of these. */
  private final TreeMap<Long, String> written;

  private Members(List<Member> members, TreeMap<Long, String> written) {
    this.members = List.copyOf(members);
    this.written = written;
  }

  /**
   * Members by their ids and addresses.
   *
   * @param members each as {@code id=host:port}, the id a positive decimal number. One string may
   *     list several, separated by commas, as the setting {@code members} does
   * @throws IllegalArgumentException naming the one that is not of this form, or named twice
   */
  public static Members of(String... members) {
    Members all = none();
    for (String text : Stream.of(members).flatMap(SEPARATOR::splitAsStream).toList()) {
      int at = text.indexOf('=');
      if (at <= 0 || at == text.length() - 1) {
        throw new IllegalArgumentException("not a member, id=host:port is expected: " + text);
      }
      all = all.and(idOf(text.substring(0, at), text), text.substring(at + 1), "");
    }
    return all;
  }

  private static long idOf(String digits, String text) {
    try {
      return Long.parseUnsignedLong(digits.strip());
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("a member's id is a positive number: " + text, e);
    }
  }

  /** Members by their ids and addresses. */
  public static Members of(Map<Long, String> addresses) {
    Members all = none();
    for (Map.Entry<Long, String> member : new TreeMap<>(addresses).entrySet()) {
      all = all.and(member.getKey(), member.getValue(), "");
    }
    return all;
  }

  /**
   * A placeholder for the address that the host's other groups have for member {@code id}. A group
   * that uses it needs no change when that member moves, and reaches the member only while another
   * running group names it with a real address. Commit c2f0d16d and earlier cannot run such a
   * group.
   */
  public static String sharedAddress(long id) {
    return Addresses.SHARED + Long.toUnsignedString(id) + ")";
  }

  /** Nobody yet. */
  public static Members none() {
    return new Members(List.of(), new TreeMap<>());
  }

  /**
   * These, and one more.
   *
   * @param id not 0, and of no other
   * @param address where it listens for its peers; without a line break
   * @param note whatever the user wants to say of it, may be empty
   */
  public Members and(long id, String address, String note) {
    String stripped = address.strip();
    if (stripped.indexOf('\n') >= 0) {
      throw new IllegalArgumentException(
          "an address has no line break: " + address.replace("\n", "\\n").replace("\r", "\\r"));
    }
    for (Member member : members) {
      if (member.id() == id) {
        throw new IllegalArgumentException(
            "member " + MemberId.text(id) + " is named twice; each has an id of its own");
      }
    }
    Member added = Member.of(id, note.isEmpty() ? stripped : stripped + "\n" + note);
    if (added.clientAddress().isPresent()) {
      throw new IllegalArgumentException(
          "the note of member "
              + MemberId.text(id)
              + " has a line that would be read as its client address; use withClientAddress");
    }
    List<Member> all = new ArrayList<>(members);
    all.add(added);
    TreeMap<Long, String> allWritten = new TreeMap<>(written);
    allWritten.put(id, address);
    return new Members(all, allWritten);
  }

  /**
   * These, with a {@linkplain Member#withClientAddress client address} for one of them. The cluster
   * id does not depend on it. Give every founding member the same client addresses.
   *
   * @throws IllegalArgumentException if there is no such member, or the address is invalid
   */
  public Members withClientAddress(long id, String address) {
    return with(id, member -> member.withClientAddress(address));
  }

  /**
   * The same members, with this {@linkplain Member#priority() priority} for one of them. Priorities
   * are no part of the {@linkplain #clusterId cluster id}, and count only when a group is founded;
   * later use {@link dev.balsa.raft.model.MembershipChange#setPriority}.
   *
   * @throws IllegalArgumentException if no member has this id
   */
  public Members withPriority(long id, int priority) {
    return with(id, member -> member.withPriority(priority));
  }

  private Members with(long id, UnaryOperator<Member> change) {
    if (!written.containsKey(id)) {
      throw new IllegalArgumentException(
          "member " + MemberId.text(id) + " is not among these members; name it first");
    }
    return new Members(
        members.stream().map(each -> each.id() == id ? change.apply(each) : each).toList(),
        written);
  }

  /** The first configuration of their cluster. */
  public Membership membership() {
    return Membership.bootstrap(members);
  }

  /** Their addresses by id, ascending. */
  public Map<Long, String> addresses() {
    TreeMap<Long, String> addresses = new TreeMap<>();
    for (Member member : members) {
      addresses.put(member.id(), addressOf(member));
    }
    return addresses;
  }

  /** Where this member listens for its peers. */
  public static String addressOf(Member member) {
    String context = member.context();
    int end = context.indexOf('\n');
    return end < 0 ? context : context.substring(0, end);
  }

  /** What the user said of this member; empty if nothing. */
  public static String noteOf(Member member) {
    String context = member.withClientAddress("").withZone("").context();
    int end = context.indexOf('\n');
    return end < 0 ? "" : context.substring(end + 1);
  }

  /**
   * The cluster's id: the same for the same token and members on every machine, and never 0.
   * Clusters that might meet on a network are told apart by their tokens. For a cluster that
   * begins: one that exists keeps its id when its members or their addresses change, and a list
   * that follows them leads to another.
   *
   * <p>Addresses count exactly as they were given, not normalized, so that the id of a list never
   * changes between releases. Give every founding member the same text.
   */
  public long clusterId(String token) {
    MessageDigest digest = Sha256.newDigest();
    digest.update(token.getBytes(StandardCharsets.UTF_8));
    written.forEach(
        (id, address) -> {
          digest.update((byte) 0);
          digest.update(ByteBuffer.allocate(Long.BYTES).putLong(0, id));
          digest.update(address.getBytes(StandardCharsets.UTF_8));
        });
    long id = ByteBuffer.wrap(digest.digest()).getLong();
    return id == 0 ? 1 : id;
  }
}
