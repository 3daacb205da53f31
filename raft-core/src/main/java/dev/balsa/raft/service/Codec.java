// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.codec.RequiredVersions;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shapes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Converts values to bytes and back. The bytes are stored in logs and snapshots, so a later version
 * of a codec must read what an earlier one wrote. Equal values must give equal bytes: that is how a
 * retry is recognized. Values are never null.
 *
 * <p><b>Threads.</b> Implementations must be safe for any thread.
 *
 * @param <T> the type of the values
 */
@NullMarked
public interface Codec<T> {
  /** Eight bytes, big-endian. */
  Codec<Long> LONG = of((value, out) -> out.writeLong(value), DataInputStream::readLong);

  /** A four-byte length, then the bytes. */
  Codec<byte[]> BYTES = of(Encoding::writeBytes, Encoding::readBytes);

  /**
   * UTF-8, as {@link #BYTES}. Malformed text is refused, never replaced. Only a typed machine's
   * state may have unpaired surrogates, in its snapshots and state checks from feature level 8.
   * Decode it on the calling thread, before {@code restoreState} returns.
   */
  Codec<String> STRING = of(Encoding::writeString, Encoding::readString);

  /** Writes one value, so that {@link #read} can find its end. */
  void write(T value, DataOutputStream out) throws IOException;

  /** Reads exactly one value; throws if the bytes are not one. */
  T read(DataInputStream in) throws IOException;

  /**
   * Returns the bytes of one value.
   *
   * @throws IllegalArgumentException if the codec cannot write it
   */
  default byte[] encode(T value) {
    return Encoding.bytes(this, out -> write(value, out));
  }

  /**
   * As {@link #encode}, but leaves out the record components that are marked {@link Since} a higher
   * application version, so that code of this version can read the bytes.
   */
  default byte[] encodeForVersion(T value, int version) {
    int previous = Encoding.swapVersion(version);
    try {
      return encode(value);
    } finally {
      Encoding.swapVersion(previous);
    }
  }

  /**
   * The highest {@link Since} of any record component that this codec reads; 1 if there is none. A
   * remote client states it, and gets results without later components. A codec that wraps a
   * derived one should pass it on.
   */
  default int newestComponentVersion() {
    return 1;
  }

  /**
   * Describes the records of a derived codec, in at most 256 KiB, for another process's {@link
   * #findMisreadRecord}. Empty for any other codec.
   */
  default byte[] describeRecords() {
    Shapes shapes = Shapes.of(DerivedCodecs.shapeOf(this), Shape.OPAQUE, Shape.OPAQUE);
    return shapes.equals(Shapes.NONE) || !shapes.isRecordable() ? new byte[0] : shapes.bytes();
  }

  /**
   * Names a record that this codec and the described one would read differently without an error,
   * because a component has moved or has another type.
   *
   * @throws IOException if the description is malformed or too large
   */
  default Optional<String> findMisreadRecord(byte[] description) throws IOException {
    if (description.length > Shapes.MAX_BYTES) {
      throw new IOException(
          "a description of records may have %s bytes, but has %s; leave it out"
              .formatted(Shapes.MAX_BYTES, description.length));
    }
    if (description.length == 0) {
      return Optional.empty();
    }
    Shapes theirs = Shapes.read(new DataInputStream(new Encoding.Input(description)));
    return Optional.ofNullable(DerivedCodecs.shapeOf(this).misreading(theirs.commands()));
  }

  /**
   * Returns the value that {@link #encode} turned into these bytes.
   *
   * @throws IOException if they are malformed, too few or too many
   */
  default T decode(byte[] bytes) throws IOException {
    return Encoding.decode(this, bytes, 0);
  }

  /**
   * The lowest {@linkplain Versioned application version} that can read this value. A derived codec
   * returns the highest {@link Since} anywhere in the value; by default only the value's own type
   * counts. Override it for generated classes, such as Protobuf messages.
   */
  default int requiredVersion(T value) {
    return RequiredVersions.of(value);
  }

  /**
   * Derives a codec for a record, a sealed interface of records, or an enum. Components may be such
   * types, generic records, primitives and their wrappers, {@code String}, {@code byte[]}, {@code
   * UUID}, {@code BigDecimal}, {@code BigInteger}, {@code Instant}, {@code Duration}, {@code
   * LocalDate}, {@code LocalTime}, {@code LocalDateTime}, {@code OffsetDateTime}, {@code
   * OffsetTime}, {@code ZoneOffset}, {@code Year}, {@code YearMonth}, {@code MonthDay}, {@code
   * Period}, {@code URI}, {@code Optional}, {@code List}, {@code Set}, {@code Map}, {@code EnumSet}
   * and {@code EnumMap}; none may be null. Any other class needs a {@link Mapping}. {@code
   * Void.class} gives a codec for results that are always null.
   *
   * <p>In a command or result, a {@code Set} or {@code Map} is sorted by its encoded keys. To keep
   * the order, declare {@code LinkedHashSet}, {@code LinkedHashMap}, {@code SortedSet}, {@code
   * SortedMap} (or their navigable and tree types), {@code Deque} or {@code ArrayDeque}. A sorted
   * one must use the natural order. A snapshot also keeps the order of each {@code Set} and {@code
   * Map} that defines one. {@code ArrayList}, {@code HashSet} and {@code HashMap} are stored as
   * their interfaces are. A {@code URI} is stored as it is spelled, although its {@code equals}
   * ignores the case of some parts.
   *
   * <p>The persistent collections of PCollections are stored as their JDK counterparts are: {@code
   * TreePMap}, {@code TreePSet}, {@code OrderedPMap}, {@code OrderedPSet}, {@code HashPMap}, {@code
   * MapPSet} and {@code TreePVector}, and the interfaces {@code PSortedMap}, {@code PSortedSet} and
   * {@code PVector}. A {@code PMap} or {@code PSet} is decoded as a hashed one, so a snapshot fails
   * if it holds another.
   *
   * <p>{@link TypedStateMachine#restoreState} gets collections that it may keep and change. Other
   * decoded collections are unmodifiable, or new objects if their type has no such view.
   *
   * <p>Subtypes and enum constants are stored by simple name, components by position. So you may
   * add and reorder subtypes and constants, rename components, and append components that are
   * marked {@link Since}. A member with any other change stops itself.
   *
   * <p>Shapes over 256 KiB or {@code maxCommandBytes} are not checked, nor is a codec that wraps a
   * derived one. So to remove a subtype that nothing stored contains any more, first deploy {@code
   * Codec.of(derived::write, derived::read)} to all members. A Kotlin data class needs
   * {@code @JvmRecord}.
   *
   * @throws IllegalArgumentException if a type is unsupported, recursive, or in a module that does
   *     not open its package; or if a component with {@code Since} is not trailing, or has no
   *     default
   */
  static <T> Codec<T> of(Class<T> type) {
    return DerivedCodecs.of(type, List.of());
  }

  /**
   * As {@link #of(Class)}, with mappings for further classes, at any depth. {@code type} itself may
   * be mapped. A mapping whose class does not occur is ignored.
   *
   * @throws IllegalArgumentException also if a class has two mappings
   */
  static <T> Codec<T> of(Class<T> type, Mapping<?>... mappings) {
    return DerivedCodecs.of(type, Stream.of(mappings).map(mapping -> mapping.rule).toList());
  }

  /** A codec made of two functions. */
  static <T> Codec<T> of(Writer<T> writer, Reader<T> reader) {
    return new Codec<>() {
      @Override
      public void write(T value, DataOutputStream out) throws IOException {
        writer.write(value, out);
      }

      @Override
      public T read(DataInputStream in) throws IOException {
        return reader.read(in);
      }
    };
  }

  /**
   * The writing half of a codec.
   *
   * @param <T> the type of the values
   */
  @FunctionalInterface
  interface Writer<T> {
    /** As {@link Codec#write}. */
    void write(T value, DataOutputStream out) throws IOException;
  }

  /**
   * The reading half of a codec.
   *
   * @param <T> the type of the values
   */
  @FunctionalInterface
  interface Reader<T> {
    /** As {@link Codec#read}. */
    T read(DataInputStream in) throws IOException;
  }
}
