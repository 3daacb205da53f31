// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.conformance;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.balsa.examples.kv.proto.LeaseTimeToLiveResponse;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.ResponseHeader;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Answers in one line each: all that was said, but for what says nothing of how requests are
 * treated, such as how large the store's file is.
 */
final class Wording {
  /** Numbers of which only the presence is shown. */
  private static final Set<String> IMMATERIAL =
      Set.of("leader", "raftIndex", "raftAppliedIndex", "raftTerm");

  /** Numbers that are not shown at all: an empty store has none of them here. */
  private static final Set<String> SIZES = Set.of("dbSize", "dbSizeInUse");

  /** Fields that the recorded version of etcd does not have. */
  private static final Set<String> NEWER =
      Set.of("storageVersion", "dbSizeQuota", "downgradeInfo", "hash_revision");

  /** Nobody chooses or counts up to numbers above; they are ids. */
  private static final long LARGEST_PLAIN_NUMBER = 1_000_000_000_000L;

  private static final int LONGEST_VALUE = 100;
  private static final int SHOWN_OF_LONGER = 8;

  private final Names names;

  Wording(Names names) {
    this.names = names;
  }

  String of(Status status) {
    String text = status.getDescription();
    return text == null || text.isEmpty()
        ? status.getCode().toString()
        : status.getCode() + " " + names.in(text);
  }

  String of(Message message) {
    if (message instanceof ResponseHeader header && header.getMemberId() != 0) {
      return headerOfReply(header);
    }
    List<String> words = new ArrayList<>();
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      if (SIZES.contains(field.getKey().getName()) || NEWER.contains(field.getKey().getName())) {
        continue;
      }
      if (field.getKey().isRepeated()) {
        for (Object value : sorted((List<?>) field.getValue())) {
          words.add(field(message, field.getKey(), value));
        }
      } else {
        words.add(field(message, field.getKey(), field.getValue()));
      }
    }
    return String.join(" ", folded(words));
  }

  /** Says once what is said many times in a row. */
  private static List<String> folded(List<String> words) {
    List<String> folded = new ArrayList<>();
    int from = 0;
    for (int i = 1; i <= words.size(); i++) {
      if (i == words.size() || !words.get(i).equals(words.get(from))) {
        folded.add(i - from == 1 ? words.get(from) : i - from + " * (" + words.get(from) + ")");
        from = i;
      }
    }
    return folded;
  }

  /** Which cluster, member and term it was goes without saying; the revision does not. */
  private static String headerOfReply(ResponseHeader header) {
    boolean isWhole = header.getClusterId() != 0 && header.getRaftTerm() != 0;
    return (isWhole ? "@" : "@?") + (header.getRevision() == 0 ? "-" : header.getRevision());
  }

  /**
   * Members come in the order of their ids, which are others in each cluster; the keys of a lease
   * in any. No other answer repeats keys alone.
   */
  private static List<?> sorted(List<?> values) {
    if (values.get(0) instanceof Member) {
      return values.stream()
          .map(Member.class::cast)
          .sorted(Comparator.comparing(Member::getName).thenComparing(m -> m.getPeerURLs(0)))
          .toList();
    }
    if (values.get(0) instanceof ByteString) {
      return values.stream()
          .map(ByteString.class::cast)
          .sorted(ByteString.unsignedLexicographicalComparator())
          .toList();
    }
    return values;
  }

  private String field(Message parent, FieldDescriptor field, Object value) {
    String name = field.getName();
    if (value instanceof ResponseHeader header && header.getMemberId() != 0) {
      return of(header);
    }
    if (value instanceof Message message) {
      String words = of(message);
      return words.isEmpty() ? name + " {}" : name + " { " + words + " }";
    }
    if (IMMATERIAL.contains(name)) {
      return name;
    }
    if (name.equals("TTL") && parent instanceof LeaseTimeToLiveResponse lease && isRunning(lease)) {
      return "TTL: <" + lease.getGrantedTTL();
    }
    return name + ": " + plain(name, value);
  }

  /** Nobody knows to the second how long the request took. */
  private static boolean isRunning(LeaseTimeToLiveResponse lease) {
    return lease.getTTL() > 0 && lease.getTTL() <= lease.getGrantedTTL();
  }

  private String plain(String name, Object value) {
    if (value instanceof ByteString bytes) {
      return quoted(bytes);
    }
    if (value instanceof String text) {
      return quoted(ByteString.copyFromUtf8(text));
    }
    if (value instanceof EnumValueDescriptor constant) {
      return constant.getName();
    }
    if (name.equals("hash")) {
      return names.of((Integer) value);
    }
    if (value instanceof Long number && Math.abs(number) > LARGEST_PLAIN_NUMBER) {
      return names.of(number);
    }
    return value.toString();
  }

  private String quoted(ByteString bytes) {
    if (bytes.size() > LONGEST_VALUE) {
      return quoted(bytes.substring(0, SHOWN_OF_LONGER)) + "... " + bytes.size() + " bytes";
    }
    return '"' + names.in(TextFormat.escapeBytes(bytes)) + '"';
  }
}
