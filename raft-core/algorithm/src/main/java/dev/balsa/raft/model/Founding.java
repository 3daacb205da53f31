// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Identifies one founding of a group. Two groups that were started with the same ids and addresses
 * have different entries under the same term and index; only this value distinguishes them.
 *
 * @param id a random number that a leader drew; 0 only for {@link #NONE}
 * @param index the index of the configuration entry that introduced it
 */
@NullMarked
public record Founding(long id, long index) {
  /** The value of a group that has no founding id yet. */
  public static final Founding NONE = new Founding(0, 0);

  /** The log indexes above these bits count a group's recoveries. */
  private static final int GENERATION_SHIFT = 46;

  /** The index of a recovered founding ends with the hashes of two foundings that it supersedes. */
  private static final int NAME_BITS = 11;

  private static final long NAME_MASK = (1L << NAME_BITS) - 1;

  /**
   * Set in the index of a copy's first founding, and never by {@link #successor}. Without it, an
   * interrupted copy would look like the interrupted restore of a shard that has served.
   */
  private static final long COPY_BIT = 1L << 44;

  /**
   * Checks that both numbers are set, or neither.
   *
   * @throws IllegalArgumentException otherwise
   */
  public Founding {
    if (index < 0 || (id == 0) != (index == 0)) {
      throw new IllegalArgumentException(
          "a founding needs a nonzero id and a positive index (id="
              + id
              + ", index="
              + index
              + ")");
    }
  }

  /** Whether this is {@link #NONE}. */
  public boolean isNone() {
    return id == 0;
  }

  /** Whether the group was created as a copy, and has not been restored or recovered since. */
  public boolean isCopy() {
    return generationOf(index) > 0 && (index & COPY_BIT) != 0;
  }

  /** This {@linkplain #successor successor}, marked as the first founding of a copy. */
  public Founding asCopy() {
    return new Founding(id, index | COPY_BIT);
  }

  /** Whether there is a founding id, and a log with this commit index knows it to be committed. */
  public boolean isCommittedAt(long commitIndex) {
    return id != 0 && index <= commitIndex;
  }

  /**
   * Whether this founding has replaced {@code other} in a recovery from a lost quorum. A recovery
   * keeps the id, and continues the log in a later {@linkplain #generationOf generation}. It
   * supersedes the group's first founding, and the recovered ones that it {@linkplain #successor
   * names}.
   */
  public boolean supersedes(Founding other) {
    // A later generation alone proves nothing: an abandoned branch may have been recovered more
    // often.
    return id == other.id
        && generationOf(index) > generationOf(other.index)
        && (generationOf(other.index) == 0
            || other.name() == (index & NAME_MASK)
            || other.name() == ((index >> NAME_BITS) & NAME_MASK));
  }

  private long name() {
    return hash(index, NAME_BITS);
  }

  private static long hash(long value, int bits) {
    return (value * 0x9e3779b97f4a7c15L) >>> (Long.SIZE - bits);
  }

  /** Which range of 2^46 log indexes this one is in. */
  public static long generationOf(long index) {
    return index >> GENERATION_SHIFT;
  }

  /**
   * A founding that supersedes this one. It begins at least 2^45 entries after {@code
   * highestIndex}, so that it repeats no index, and no session id, of a lost replica.
   *
   * <p>It names the first two recovered foundings among this one, {@code others}, and this one's
   * predecessor.
   *
   * @param seed distinguishes two recoveries that do not know of each other
   */
  public Founding successor(long highestIndex, long seed, Founding... others) {
    long generation =
        generationOf(Math.max(index, highestIndex) + (1L << (GENERATION_SHIFT - 1))) + 1;
    long[] names =
        LongStream.concat(
                Stream.concat(Stream.of(this), Stream.of(others))
                    .filter(each -> each.id == id && generationOf(each.index) > 0)
                    .mapToLong(Founding::name),
                generationOf(index) > 1 ? LongStream.of(index & NAME_MASK) : LongStream.empty())
            .distinct()
            .limit(2)
            .toArray();
    // Bit 44 stays clear: Shards sets it to mark a copy.
    long offset = hash(seed, GENERATION_SHIFT - 2);
    for (int i = 0; i < names.length; i++) {
      offset = (offset & ~(NAME_MASK << (i * NAME_BITS))) | (names[i] << (i * NAME_BITS));
    }
    return new Founding(id, (generation << GENERATION_SHIFT) + offset);
  }

  /** The id in hexadecimal, with the index after a recovery; or {@code none}. */
  @Override
  public String toString() {
    return isNone() ? "none" : Long.toHexString(id) + (generationOf(index) > 0 ? "@" + index : "");
  }

  /**
   * Stores a configuration's founding as a line in its members' contexts, because version 1 of the
   * format has no other place that earlier versions tolerate and preserve.
   *
   * <p>The line has the form of a client address, since commit c2f0d16d leaves those out of a
   * member's note and uses only the first. It is in several contexts, so that it survives when a
   * leader of that version removes or updates a member.
   */
  static final class Line {
    private static final String PREFIX = Member.CLIENT_ADDRESS + "balsa-founding:";
    private static final int LENGTH = PREFIX.length() + 32;
    private static final Pattern LINE =
        Pattern.compile(Pattern.quote(PREFIX) + "([0-9a-f]{16})([0-9a-f]{16})(?=\n|\\z)");

    /** The bit beside the index that holds {@link Membership#isLevelPending}. */
    private static final long LEVEL_PENDING = Long.MIN_VALUE;

    private Line() {}

    /** The members' contexts as they are stored, in the order of the members. */
    static List<String> write(Membership membership) {
      Founding founding = membership.founding();
      String line = line(founding, membership.isLevelPending());
      // Where the service uses client addresses, an earlier version must not see a false one.
      boolean hasClients = membership.members().stream().anyMatch(Line::isPreferred);
      List<String> contexts = new ArrayList<>();
      for (Member member : membership.members()) {
        String context = member.context();
        boolean carries = !founding.isNone() && (hasClients ? isPreferred(member) : fits(member));
        // The reader takes the last such line, so one in the user's text is followed by a real one.
        contexts.add(carries || LINE.matcher(context).find() ? context + line : context);
      }
      return contexts;
    }

    /** Whether some context can carry the line, and so can each one that must. */
    static boolean hasSpace(Membership membership) {
      List<Member> members = membership.members();
      return (membership.founding().isNone() || members.stream().anyMatch(Line::fits))
          && members.stream().allMatch(each -> fits(each) || !LINE.matcher(each.context()).find());
    }

    private static String line(Founding founding, boolean isLevelPending) {
      HexFormat hex = HexFormat.of();
      long index = founding.index() | (isLevelPending ? LEVEL_PENDING : 0);
      return PREFIX + hex.toHexDigits(founding.id()) + hex.toHexDigits(index);
    }

    private static boolean isPreferred(Member member) {
      return member.clientAddress().isPresent() && fits(member);
    }

    private static boolean fits(Member member) {
      int bytes = member.context().getBytes(StandardCharsets.UTF_8).length;
      return bytes + LENGTH <= MembershipCodec.MAX_CONTEXT_BYTES;
    }

    /** Moves the founding out of the contexts of a configuration that was just decoded. */
    static Membership read(Membership stored) {
      Founding founding = Founding.NONE;
      boolean isLevelPending = false;
      List<Member> members = new ArrayList<>();
      for (Member member : stored.members()) {
        String context = member.context();
        Matcher line = LINE.matcher(context);
        int start = context.lastIndexOf(PREFIX);
        while (start >= 0 && !line.region(start, context.length()).lookingAt()) {
          start = context.lastIndexOf(PREFIX, start - 1);
        }
        if (start >= 0) {
          long id = HexFormat.fromHexDigitsToLong(line.group(1));
          long index = HexFormat.fromHexDigitsToLong(line.group(2));
          isLevelPending = (index & LEVEL_PENDING) != 0;
          index &= ~LEVEL_PENDING;
          // An earlier version stores any text, and what it has committed must stay readable.
          founding = id == 0 || index == 0 ? Founding.NONE : new Founding(id, index);
          context = context.substring(0, start) + context.substring(line.end());
        }
        members.add(
            new Member(
                member.memberId(),
                member.witness(),
                member.priority(),
                member.autoPromote(),
                context));
      }
      return stored.withMembers(members).withFounding(founding).withLevelPending(isLevelPending);
    }
  }
}
