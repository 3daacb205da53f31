// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.shape;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The names and types that a derived codec encodes. Immutable.
 *
 * @param name the type's simple name; a primitive has that of its wrapper
 * @param parts components and type arguments in order; subtypes and constants sorted by name
 */
@NullMarked
public record Shape(Kind kind, String name, List<Part> parts) {
  /** A codec that is not derived, and so cannot be checked. Also the shape of an enum constant. */
  public static final Shape OPAQUE = new Shape(Kind.OPAQUE, "", List.of());

  /** Bounds the stack that reading a peer's bytes needs. */
  static final int MAX_DEPTH = 100;

  private static final List<Kind> KINDS =
      List.of(Kind.OPAQUE, Kind.SCALAR, Kind.CONTAINER, Kind.RECORD, Kind.SEALED, Kind.ENUM);

  /** Stored as the position in {@link #KINDS}. */
  public enum Kind {
    OPAQUE,
    SCALAR,
    CONTAINER,
    RECORD,
    SEALED,
    ENUM
  }

  /** A component, subtype, constant or type argument, and the version that introduced it. */
  public record Part(String name, int since, Shape shape) {}

  public Shape {
    parts = List.copyOf(parts);
  }

  public @Nullable Part part(String partName) {
    for (Part part : parts) {
      if (part.name.equals(partName)) {
        return part;
      }
    }
    return null;
  }

  /** Without the parts that need a higher application version. */
  public Shape at(int version) {
    return new Shape(
        kind,
        name,
        parts.stream()
            .filter(part -> part.since <= version)
            .map(part -> new Part(part.name, part.since, part.shape.at(version)))
            .toList());
  }

  /** The highest version that has added a record component; 1 if none has. */
  public int newestComponent() {
    int newest = 1;
    for (Part part : parts) {
      newest = Math.max(newest, kind == Kind.RECORD ? part.since : 1);
      newest = Math.max(newest, part.shape.newestComponent());
    }
    return newest;
  }

  /**
   * Why this shape cannot replace one that was recorded at an application version; null if it can.
   * It may rename components and add subtypes, constants, and components of later versions.
   */
  public @Nullable String conflictWith(Shape recorded, int version) {
    return conflictWith(recorded, version, "the codec's type");
  }

  private @Nullable String conflictWith(Shape recorded, int version, String place) {
    if (kind == Kind.OPAQUE || recorded.kind == Kind.OPAQUE) {
      return null;
    }
    boolean isBuiltIn = kind == Kind.SCALAR || kind == Kind.CONTAINER;
    if (kind != recorded.kind || (isBuiltIn && !name.equals(recorded.name))) {
      return "%s has the type %s in place of %s".formatted(place, typeName(), recorded.typeName());
    }
    String conflict = kind == Kind.RECORD ? componentConflict(recorded, version) : null;
    for (int i = 0; conflict == null && i < recorded.parts.size(); i++) {
      Part old = recorded.parts.get(i);
      Part own = counterpart(i, old.name);
      conflict =
          own == null
              ? "%s lacks %s".formatted(name, old.name)
              : own.shape.conflictWith(
                  old.shape, version, isBuiltIn ? place : name + "." + own.name);
    }
    return conflict;
  }

  private @Nullable String componentConflict(Shape recorded, int version) {
    String problem = parts.size() < recorded.parts.size() ? "has lost a component" : null;
    for (int i = 0; problem == null && i < parts.size(); i++) {
      Part own = parts.get(i);
      Part old = i < recorded.parts.size() ? recorded.parts.get(i) : null;
      if (old == null) {
        problem =
            own.since > version ? null : "has gained a component without @Since above " + version;
      } else if (hasMoved(i, recorded)) {
        problem = "has moved a component";
      } else if (own.since != old.since) {
        problem = "has changed the @Since of " + own.name;
      }
    }
    return problem == null
        ? null
        : "%s %s; the group has %s".formatted(declaration(), problem, recorded.declaration());
  }

  private boolean hasMoved(int position, Shape other) {
    String own = parts.get(position).name;
    String theirs = other.parts.get(position).name;
    return !own.equals(theirs) && (other.part(own) != null || part(theirs) != null);
  }

  /**
   * A record that the two shapes may decode differently without an error; null if there is none.
   * What only one of them has does not count, since decoding it fails.
   */
  public @Nullable String misreading(Shape other) {
    String found = null;
    for (int i = 0; found == null && kind == other.kind && i < parts.size(); i++) {
      Part own = parts.get(i);
      Part theirs = other.counterpart(i, own.name);
      if (theirs != null) {
        found =
            kind == Kind.RECORD && (hasMoved(i, other) || own.shape.isOtherScalar(theirs.shape))
                ? "%s differs from %s".formatted(other.declaration(), declaration())
                : own.shape.misreading(theirs.shape);
      }
    }
    return found;
  }

  /** Bytes can stand for a string or a number, which have a length too. */
  private boolean isOtherScalar(Shape other) {
    return kind == Kind.SCALAR
        && other.kind == Kind.SCALAR
        && !name.equals(other.name)
        && !name.equals("byte[]")
        && !other.name.equals("byte[]");
  }

  /** Subtypes and constants are encoded by name, all else by position. */
  private @Nullable Part counterpart(int position, String partName) {
    if (kind == Kind.SEALED || kind == Kind.ENUM) {
      return part(partName);
    }
    return position < parts.size() ? parts.get(position) : null;
  }

  private String typeName() {
    return kind != Kind.CONTAINER
        ? name
        : parts.stream()
            .map(part -> part.shape.typeName())
            .collect(Collectors.joining(", ", name + "<", ">"));
  }

  /** A record as its source declares it, for an error. */
  public String declaration() {
    return parts.stream()
        .map(
            part ->
                (part.since > 1 ? "@Since(" + part.since + ") " : "")
                    + part.shape.typeName()
                    + " "
                    + part.name)
        .collect(Collectors.joining(", ", name + "(", ")"));
  }

  int depth() {
    return 1 + parts.stream().mapToInt(part -> part.shape.depth()).max().orElse(0);
  }

  void write(DataOutputStream out) throws IOException {
    out.writeByte(KINDS.indexOf(kind));
    out.writeUTF(name);
    out.writeInt(parts.size());
    for (Part part : parts) {
      out.writeUTF(part.name);
      out.writeInt(part.since);
      part.shape.write(out);
    }
  }

  static Shape read(DataInputStream in, int depth) throws IOException {
    int kind = in.readUnsignedByte();
    if (kind >= KINDS.size() || depth > MAX_DEPTH) {
      throw new IOException("a record shape has the kind %s at depth %s".formatted(kind, depth));
    }
    String name = readName(in);
    List<Part> parts = new ArrayList<>(); // not presized: the count may be corrupt
    for (int left = in.readInt(); left > 0; left--) {
      parts.add(new Part(readName(in), in.readInt(), read(in, depth + 1)));
    }
    return new Shape(KINDS.get(kind), name, parts);
  }

  private static String readName(DataInputStream in) throws IOException {
    String name = in.readUTF();
    // Names are quoted in log lines.
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw new IOException("a name in a record shape has a control character");
    }
    return name;
  }
}
