// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import dev.balsa.examples.kv.proto.AlarmMember;
import dev.balsa.examples.kv.proto.AlarmType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * What somebody has found to be wrong with members. It holds for the whole cluster, until somebody
 * takes it back: without space nothing is put, and nothing at all is written over data that may be
 * corrupt. Immutable.
 *
 * @param all by member and kind, each once
 */
public record Alarms(List<AlarmMember> all) {
  static final Alarms NONE = new Alarms(List.of());

  private static final Comparator<AlarmMember> ORDER =
      Comparator.comparingLong(AlarmMember::getMemberID)
          .thenComparingInt(AlarmMember::getAlarmValue);

  /** Takes this order for granted. */
  public Alarms {
    all = List.copyOf(all);
  }

  Alarms with(AlarmMember alarm) {
    if (all.contains(alarm)) {
      return this;
    }
    List<AlarmMember> more = new ArrayList<>(all);
    more.add(alarm);
    more.sort(ORDER);
    return new Alarms(more);
  }

  Alarms without(AlarmMember alarm) {
    return new Alarms(all.stream().filter(each -> !each.equals(alarm)).toList());
  }

  private boolean has(AlarmType type) {
    return !all.isEmpty() && all.stream().anyMatch(alarm -> alarm.getAlarm() == type);
  }

  /** Makes sure that a write is allowed. */
  void checkWrite() throws RequestException {
    if (has(AlarmType.CORRUPT)) {
      throw new RequestException(KvError.CORRUPT);
    }
  }

  /** Makes sure that a write is allowed that may need space. */
  void checkPut() throws RequestException {
    checkWrite();
    if (has(AlarmType.NOSPACE)) {
      throw new RequestException(KvError.NO_SPACE);
    }
  }
}
