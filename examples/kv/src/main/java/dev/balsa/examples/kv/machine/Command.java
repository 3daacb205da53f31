// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.CommandOfUser;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseKeepAliveRequest;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.LeaseTimes;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.StateHash;
import dev.balsa.examples.kv.proto.TxnRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Optional;

/** A request as an entry of the log: one byte that says which, and the request's own bytes. */
public final class Command {
  static final byte PUT = 1;
  static final byte DELETE_RANGE = 2;
  static final byte TXN = 3;
  static final byte COMPACT = 4;
  static final byte DESCRIBE_MEMBER = 5;
  static final byte LEASE_GRANT = 6;
  static final byte LEASE_REVOKE = 7;
  static final byte LEASE_RENEW = 8;
  static final byte LEASE_EXPIRE = 9;
  static final byte LEASE_SHORTEN = 10;
  static final byte ALARM = 11;
  static final byte CHECK = 12;
  static final byte HASH = 13;
  static final byte CHANGE_ACCOUNTS = 14;
  static final byte OF_USER = 15;
  static final byte OF_MEMBER = 16;

  private Command() {}

  public static byte[] of(PutRequest request) {
    return encode(PUT, request);
  }

  public static byte[] of(DeleteRangeRequest request) {
    return encode(DELETE_RANGE, request);
  }

  public static byte[] of(TxnRequest request) {
    return encode(TXN, request);
  }

  public static byte[] of(CompactionRequest request) {
    return encode(COMPACT, request);
  }

  /** The id and the time to live are those that the lease shall have. */
  public static byte[] of(LeaseGrantRequest request) {
    return encode(LEASE_GRANT, request);
  }

  public static byte[] of(LeaseRevokeRequest request) {
    return encode(LEASE_REVOKE, request);
  }

  /** The id alone: anybody may ask for this, and must not fill the log with unknown fields. */
  public static byte[] of(LeaseKeepAliveRequest request) {
    return encode(LEASE_RENEW, LeaseKeepAliveRequest.newBuilder().setID(request.getID()).build());
  }

  /** Raises an alarm, or takes it back. */
  public static byte[] of(AlarmRequest request) {
    return encode(ALARM, request);
  }

  /** Changes who may do what. */
  public static byte[] of(AccountChange change) {
    return encode(CHANGE_ACCOUNTS, change);
  }

  /** The same command, to be done only if that user may; just the command if nobody is named. */
  public static byte[] by(Caller caller, byte[] command) {
    return caller == null
        ? command
        : encode(
            OF_USER,
            CommandOfUser.newBuilder()
                .setUser(caller.name())
                .setSince(caller.since())
                .setCommand(UnsafeByteOperations.unsafeWrap(command))
                .build());
  }

  /** The same command as a member's own, which needs nobody's rights. */
  public static byte[] byMember(byte[] command) {
    byte[] own = new byte[1 + command.length];
    own[0] = OF_MEMBER;
    System.arraycopy(command, 0, own, 1, command.length);
    return own;
  }

  /** What was given to {@link #byMember}. */
  static byte[] within(byte[] own) {
    return Arrays.copyOfRange(own, 1, own.length);
  }

  /** Asks every member for the hash of its state at this entry. */
  public static byte[] checking() {
    return new byte[] {CHECK};
  }

  /** Answers that. */
  public static byte[] of(StateHash answer) {
    return encode(HASH, answer);
  }

  /** Ends those of these leases that nobody has renewed meanwhile. */
  public static byte[] expiring(LeaseTimes leases) {
    return encode(LEASE_EXPIRE, leases);
  }

  /** Takes down how much is left of those of these leases that nobody has renewed meanwhile. */
  public static byte[] shortening(LeaseTimes leases) {
    return encode(LEASE_SHORTEN, leases);
  }

  /** Tells everybody under which name and URLs a member can be reached. */
  public static byte[] of(Member description) {
    return encode(DESCRIBE_MEMBER, description);
  }

  /** Has everybody forget what a member that has left has said of itself. */
  public static byte[] forgetting(long memberId) {
    return encode(DESCRIBE_MEMBER, Member.newBuilder().setID(memberId).build());
  }

  /** Whether the work may be in no proportion to the command: it concerns any number of keys. */
  static boolean mayTakeLong(byte[] command) {
    return switch (command[0]) {
      case DELETE_RANGE -> !decode(command, DeleteRangeRequest.parser()).getRangeEnd().isEmpty();
      case TXN -> Transaction.hasRanges(decode(command, TxnRequest.parser()));
      case LEASE_REVOKE, LEASE_EXPIRE -> true;
      case OF_USER ->
          mayTakeLong(decode(command, CommandOfUser.parser()).getCommand().toByteArray());
      case OF_MEMBER -> mayTakeLong(within(command));
      default -> false;
    };
  }

  /** The change of users or roles that this command asks for, if any. */
  public static Optional<AccountChange> accountChangeIn(byte[] command) {
    return switch (command[0]) {
      case CHANGE_ACCOUNTS -> Optional.of(decode(command, AccountChange.parser()));
      case OF_USER ->
          accountChangeIn(decode(command, CommandOfUser.parser()).getCommand().toByteArray());
      case OF_MEMBER -> accountChangeIn(within(command));
      default -> Optional.empty();
    };
  }

  private static byte[] encode(byte type, MessageLite request) {
    byte[] command = new byte[1 + request.getSerializedSize()];
    command[0] = type;
    try {
      request.writeTo(CodedOutputStream.newInstance(command, 1, command.length - 1));
    } catch (IOException e) {
      throw new UncheckedIOException("the size was computed by the same code", e);
    }
    return command;
  }

  /**
   * The request in a command. Its bytes fields are views of the command.
   *
   * @throws IllegalArgumentException if the bytes are not what they say they are
   */
  static <T> T decode(byte[] command, Parser<T> parser) {
    ByteString request = UnsafeByteOperations.unsafeWrap(command).substring(1);
    CodedInputStream in = request.newCodedInput();
    in.enableAliasing(true);
    try {
      return parser.parseFrom(in);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("malformed command of type " + command[0], e);
    }
  }
}
