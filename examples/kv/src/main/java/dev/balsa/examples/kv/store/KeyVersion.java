// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

/**
 * What one write made of one key. Immutable; the arrays are shared and must not be changed.
 *
 * <p>Not a record: two versions are never compared as wholes, and equality of arrays would be a
 * trap.
 */
public sealed class KeyVersion extends History {
  private final byte[] key;
  private final byte[] value;
  private final long modRevision;
  private final int position;

  /** The revisions from {@link #createRevision} to {@link #modRevision}. */
  private final int age;

  private final int version;

  private KeyVersion(
      byte[] key, byte[] value, long modRevision, int position, int age, int version) {
    this.key = key;
    this.value = value;
    this.modRevision = modRevision;
    this.position = position;
    this.age = age;
    this.version = version;
  }

  /** A put. The object takes 40 bytes, or 64 if it has a lease or a number that needs a long. */
  static KeyVersion of(
      byte[] key,
      byte[] value,
      long createRevision,
      long modRevision,
      int position,
      long version,
      long lease) {
    long age = modRevision - createRevision;
    return lease == 0 && age == (int) age && version == (int) version
        ? new KeyVersion(key, value, modRevision, position, (int) age, (int) version)
        : new Wide(key, value, createRevision, modRevision, position, version, lease);
  }

  static KeyVersion tombstone(byte[] key, long modRevision, int position) {
    return new KeyVersion(key, null, modRevision, position, 0, 0);
  }

  public byte[] key() {
    return key;
  }

  /** The value, or null if this write deleted the key. */
  public byte[] value() {
    return value;
  }

  /** The revision that made the key since it was last absent; 0 in a tombstone. */
  public long createRevision() {
    return isTombstone() ? 0 : modRevision - age;
  }

  /** The revision of this write. */
  public long modRevision() {
    return modRevision;
  }

  /** The place of this write among those of its revision, from 0. */
  public int position() {
    return position;
  }

  /** How often the key was written since it was made; 0 in a tombstone. */
  public long version() {
    return version;
  }

  /** The lease that the key hangs on, 0 for none. */
  public long lease() {
    return 0;
  }

  public boolean isTombstone() {
    return value == null;
  }

  /** What this version is taken to occupy, in bytes: its data and a flat share for the objects. */
  long footprint() {
    return 96L + key.length + (value == null ? 0 : value.length);
  }

  @Override
  KeyVersion newest() {
    return this;
  }

  @Override
  History older() {
    return null;
  }

  /** A put whose numbers do not fit the fields of its superclass. */
  private static final class Wide extends KeyVersion {
    private final long createRevision;
    private final long wideVersion;
    private final long lease;

    Wide(
        byte[] key,
        byte[] value,
        long createRevision,
        long modRevision,
        int position,
        long version,
        long lease) {
      super(key, value, modRevision, position, 0, 0);
      this.createRevision = createRevision;
      this.wideVersion = version;
      this.lease = lease;
    }

    @Override
    public long createRevision() {
      return createRevision;
    }

    @Override
    public long version() {
      return wideVersion;
    }

    @Override
    public long lease() {
      return lease;
    }
  }
}
