// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.Founding;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What a host knows of one group's committed founding. See docs/6-internals/wire-format.md. */
@NullMarked
record FoundingNote(long group, Founding founding, Kind kind) {
  /** By their codes. */
  private static final List<Kind> KINDS = List.of(Kind.REPLICA, Kind.RECORDED, Kind.DELETED);

  enum Kind {
    /** The host runs a replica of that founding. */
    REPLICA,
    /** The host's catalog records it for the shard. */
    RECORDED,
    /** The host's catalog records that the shard was deleted with it. */
    DELETED
  }

  /** Whether this shows, if it is current, that the other founding has ended. */
  boolean ends(Founding other) {
    return founding.supersedes(other) || (kind == Kind.DELETED && founding.equals(other));
  }

  /** Whether a catalog records a founding that has no history in common with the other. */
  boolean excludes(Founding other) {
    return kind == Kind.RECORDED && founding.id() != other.id();
  }

  boolean mayEndAny() {
    return kind == Kind.DELETED || Founding.generationOf(founding.index()) > 0;
  }

  static List<Long> encode(List<FoundingNote> notes) {
    return notes.stream()
        .flatMap(
            note ->
                Stream.of(
                    note.group,
                    note.founding.id(),
                    note.founding.index(),
                    (long) KINDS.indexOf(note.kind)))
        .toList();
  }

  /** Leaves out malformed notes, and kinds that this version does not know. */
  static List<FoundingNote> decode(List<Long> numbers) {
    List<FoundingNote> notes = new ArrayList<>();
    for (int i = 0; i + 3 < numbers.size(); i += 4) {
      long id = numbers.get(i + 1);
      long index = numbers.get(i + 2);
      long kind = numbers.get(i + 3);
      if (id != 0 && index > 0 && kind >= 0 && kind < KINDS.size()) {
        notes.add(new FoundingNote(numbers.get(i), new Founding(id, index), KINDS.get((int) kind)));
      }
    }
    return notes;
  }
}
