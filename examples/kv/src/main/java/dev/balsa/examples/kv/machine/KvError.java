// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import io.grpc.Status;
import io.grpc.StatusException;

/**
 * What clients can be told is wrong. Stock clients recognise an error by its code and its text
 * together, so both are etcd's to the letter wherever etcd has such an error.
 */
public enum KvError {
  EMPTY_KEY(Status.Code.INVALID_ARGUMENT, "key is not provided"),
  KEY_NOT_FOUND(Status.Code.INVALID_ARGUMENT, "key not found"),
  VALUE_PROVIDED(Status.Code.INVALID_ARGUMENT, "value is provided"),
  LEASE_PROVIDED(Status.Code.INVALID_ARGUMENT, "lease is provided"),
  TOO_MANY_OPERATIONS(Status.Code.INVALID_ARGUMENT, "too many operations in txn request"),
  DUPLICATE_KEY(Status.Code.INVALID_ARGUMENT, "duplicate key given in txn request"),
  REQUEST_TOO_LARGE(Status.Code.INVALID_ARGUMENT, "request is too large"),
  INVALID_SORT_OPTION(Status.Code.INVALID_ARGUMENT, "invalid sort option"),
  COMPACTED(Status.Code.OUT_OF_RANGE, "mvcc: required revision has been compacted"),
  FUTURE_REVISION(Status.Code.OUT_OF_RANGE, "mvcc: required revision is a future revision"),
  LEASE_EXISTS(Status.Code.FAILED_PRECONDITION, "lease already exists"),
  LEASE_TTL_TOO_LARGE(Status.Code.OUT_OF_RANGE, "too large lease TTL"),
  LEASE_NOT_FOUND(Status.Code.NOT_FOUND, "requested lease not found"),
  NO_SPACE(Status.Code.RESOURCE_EXHAUSTED, "mvcc: database space exceeded"),
  CORRUPT(Status.Code.DATA_LOSS, "corrupt cluster"),
  TOO_MANY_REQUESTS(Status.Code.RESOURCE_EXHAUSTED, "too many requests"),
  TIMED_OUT(Status.Code.UNAVAILABLE, "request timed out"),
  NO_LEADER(Status.Code.UNAVAILABLE, "no leader"),
  STOPPED(Status.Code.UNAVAILABLE, "server stopped"),
  NOT_LEADER(Status.Code.FAILED_PRECONDITION, "not leader"),
  BAD_TRANSFEREE(Status.Code.FAILED_PRECONDITION, "bad leader transferee"),
  BAD_MEMBER_URLS(Status.Code.INVALID_ARGUMENT, "given member URLs are invalid"),
  MEMBER_NOT_FOUND(Status.Code.NOT_FOUND, "member not found"),
  PEER_URLS_EXIST(Status.Code.FAILED_PRECONDITION, "Peer URLs already exists"),
  NOT_A_LEARNER(Status.Code.FAILED_PRECONDITION, "can only promote a learner member"),
  TOO_MANY_LEARNERS(Status.Code.FAILED_PRECONDITION, "too many learner members in cluster"),
  NOT_ENOUGH_STARTED(
      Status.Code.FAILED_PRECONDITION, "re-configuration failed due to not enough started members"),
  UNHEALTHY(Status.Code.UNAVAILABLE, "unhealthy cluster"),
  NOT_FOR_LEARNERS(Status.Code.UNAVAILABLE, "rpc not supported for learner"),
  LEARNER_NOT_IN_SYNC(
      Status.Code.FAILED_PRECONDITION,
      "can only promote a learner member which is in sync with leader"),

  AUTH_NOT_ENABLED(Status.Code.FAILED_PRECONDITION, "authentication is not enabled"),
  NO_ROOT_USER(Status.Code.FAILED_PRECONDITION, "root user does not exist"),
  USER_NOT_FOUND(Status.Code.FAILED_PRECONDITION, "user name not found"),
  NO_ROOT_ROLE(Status.Code.FAILED_PRECONDITION, "root user does not have root role"),
  USER_EXISTS(Status.Code.FAILED_PRECONDITION, "user name already exists"),
  ROLE_NOT_FOUND(Status.Code.FAILED_PRECONDITION, "role name not found"),
  ROLE_EXISTS(Status.Code.FAILED_PRECONDITION, "role name already exists"),
  ROLE_EMPTY(Status.Code.INVALID_ARGUMENT, "role name is empty"),
  ROLE_NOT_GRANTED(Status.Code.FAILED_PRECONDITION, "role is not granted to the user"),
  PERMISSION_NOT_GIVEN(Status.Code.INVALID_ARGUMENT, "permission not given"),
  PERMISSION_NOT_GRANTED(Status.Code.FAILED_PRECONDITION, "permission is not granted to the role"),
  INVALID_AUTH_MANAGEMENT(Status.Code.INVALID_ARGUMENT, "invalid auth management"),
  USER_EMPTY(Status.Code.INVALID_ARGUMENT, "user name is empty"),
  INVALID_TOKEN(Status.Code.UNAUTHENTICATED, "invalid auth token"),
  OLD_AUTH_REVISION(Status.Code.INVALID_ARGUMENT, "revision of auth store is old"),
  WRONG_PASSWORD(
      Status.Code.INVALID_ARGUMENT, "authentication failed, invalid user ID or password"),
  PERMISSION_DENIED(Status.Code.PERMISSION_DENIED, "permission denied"),

  // What etcd has no words for.
  VERIFY_ONLY(Status.Code.FAILED_PRECONDITION, "token signing attempted with verify-only key"),
  HASHED_PASSWORD(
      Status.Code.INVALID_ARGUMENT, "hashed passwords are not supported; send the password itself"),
  ACCOUNTS_TOO_LARGE(
      Status.Code.RESOURCE_EXHAUSTED, "users and roles take too much space; delete some"),
  REPAIRING(Status.Code.UNAVAILABLE, "this member is repairing its data"),
  TRANSFERRING(Status.Code.UNAVAILABLE, "leadership is being handed over"),
  NO_COMMIT_IN_TERM(Status.Code.UNAVAILABLE, "the leader has committed nothing in its term yet"),
  CHANGE_PENDING(Status.Code.UNAVAILABLE, "another change of the members is under way"),
  NOT_A_MEMBER(Status.Code.UNAVAILABLE, "this member does not belong to the cluster"),
  CONFIGURATION_MISMATCH(Status.Code.FAILED_PRECONDITION, "the members are others than expected"),
  INVALID_CHANGE(Status.Code.FAILED_PRECONDITION, "no such change of the members is possible"),
  WILDCARD_PEER_URL(
      Status.Code.FAILED_PRECONDITION,
      "the only member advertises a wildcard peer URL (0.0.0.0 or [::]), which a new member cannot reach; first run 'etcdctl member update ID --peer-urls=URL' with an address of its machine");

  private final Status status;
  private final StatusException exception;

  KvError(Status.Code code, String text) {
    this.status = code.toStatus().withDescription("etcdserver: " + text);
    this.exception =
        new StatusException(status) {
          private static final long serialVersionUID = 1;

          @Override
          public synchronized Throwable fillInStackTrace() {
            return this;
          }
        };
  }

  /** Code and text as they go on the wire. */
  public Status status() {
    return status;
  }

  /** The error as gRPC wants it thrown; without a stack trace, which would tell nothing. */
  public StatusException exception() {
    return exception;
  }
}
