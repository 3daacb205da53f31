// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import org.jspecify.annotations.NullMarked;

/**
 * What the operator asks of a restore. Begin with {@link #DEFAULTS}. All founders of a new cluster
 * need the same options. Immutable.
 *
 * @param service the id of the service that the backup must be of. With 0, a new cluster takes any
 *     backup, and a shard one of its own service
 * @param isNewService whether a new cluster gets a service id of its own, as a staging copy should
 * @param isReplacing whether a shard may be restored although its replicas have data
 * @param minTerm every restored group's terms are above this; 0 to 2^38
 * @param minIndex its log indexes, and so its session ids, are above this; 0 to 2^61
 */
@NullMarked
public record RestoreOptions(
    long service, boolean isNewService, boolean isReplacing, long minTerm, long minIndex) {
  /** Keeps the service id, replaces no data, and sets no floor. */
  public static final RestoreOptions DEFAULTS = new RestoreOptions(0, false, false, 0, 0);

  private static final long MAX_TERM = 1L << 38;
  private static final long MAX_INDEX = 1L << 61;

  /**
   * Checks the ranges.
   *
   * @throws IllegalArgumentException if a floor is outside its range
   */
  public RestoreOptions {
    if (minTerm < 0 || minTerm > MAX_TERM || minIndex < 0 || minIndex > MAX_INDEX) {
      throw new IllegalArgumentException(
          "the minimum term must be 0 to %s and the minimum index 0 to %s, but they are %s and %s"
              .formatted(MAX_TERM, MAX_INDEX, minTerm, minIndex));
    }
  }

  /**
   * The same with this {@link #service}, in hexadecimal as {@code balsa-admin verify} prints it.
   * The restore of a shard then also accepts a backup that it cannot check, such as one that may be
   * from before the shard was divided.
   *
   * @throws IllegalArgumentException if that is no service id
   */
  public RestoreOptions ofService(String id) {
    if (!id.matches("(?!0+$)\\p{XDigit}{1,16}")) {
      throw new IllegalArgumentException(
          "'"
              + id
              + "' is no service id; use the 16 hexadecimal digits that 'balsa-admin verify' prints");
    }
    return new RestoreOptions(
        Long.parseUnsignedLong(id, 16), isNewService, isReplacing, minTerm, minIndex);
  }

  /** The same, with {@link #isNewService}. */
  public RestoreOptions asNewService() {
    return new RestoreOptions(service, true, isReplacing, minTerm, minIndex);
  }

  /** The same, with {@link #isReplacing}. */
  public RestoreOptions replacing() {
    return new RestoreOptions(service, isNewService, true, minTerm, minIndex);
  }

  /** The same with these floors: the highest fencing tokens that may have been issued. */
  public RestoreOptions above(long term, long index) {
    return new RestoreOptions(service, isNewService, isReplacing, term, index);
  }

  /** The index above which a founding must begin. A founding at index i has terms near i / 2^23. */
  public long floorIndex() {
    return Math.max(minIndex, minTerm << 23);
  }
}
