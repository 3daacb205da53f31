// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.auth.JwtTokens;
import dev.balsa.examples.kv.auth.Revocations;
import dev.balsa.examples.kv.auth.Tokens;
import dev.balsa.examples.kv.machine.Access;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.proto.Account;
import dev.balsa.examples.kv.proto.AccountChange;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Which user a call is by: the one whose token it shows; or else the one whose name stands in the
 * certificate of the connection, where clients need one.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
public final class Callers {
  public static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";

  private static final Context.Key<Credentials> CREDENTIALS = Context.key("balsa-credentials");

  /** A time at which no token has expired. */
  private static final long ANY_TIME = Long.MIN_VALUE;

  /** As in etcd, these accept a JWT of an older auth revision: one login can make many changes. */
  private static final Set<String> LENIENT_SERVICES =
      Set.of(
          "etcdserverpb.Auth",
          "etcdserverpb.Cluster",
          "etcdserverpb.Lease",
          "etcdserverpb.Maintenance");

  /** What a call has shown: a token, or else a connection that may have a certificate. */
  private static final class Credentials {
    private final String token;
    private boolean mayBeOld;
    private SSLSession unread;
    private String commonName;

    Credentials(String token, SSLSession session) {
      this.token = token;
      this.unread = session;
    }

    /** Null if there is none. Read when it is first wanted, which without users is never. */
    synchronized String commonName() {
      if (unread != null) {
        commonName = Callers.commonName(unread);
        unread = null;
      }
      return commonName;
    }
  }

  private final Supplier<Accounts> accounts;
  private final LongSupplier wallClock;
  private final long tokenMillis;
  private final boolean isCommonNameUser;
  private final JwtTokens jwt;

  /**
   * Tells callers apart.
   *
   * @param accounts those that there are
   * @param wallClock milliseconds of the epoch
   * @param tokenLife how long a token is good; zero for as long as its user's password
   */
  public Callers(Supplier<Accounts> accounts, LongSupplier wallClock, Duration tokenLife) {
    this(accounts, wallClock, tokenLife, true);
  }

  /** The same; if not {@code isCommonNameUser}, only a token authenticates a user. */
  public Callers(
      Supplier<Accounts> accounts,
      LongSupplier wallClock,
      Duration tokenLife,
      boolean isCommonNameUser) {
    this(accounts, wallClock, tokenLife, isCommonNameUser, null);
  }

  /** The same; unless {@code jwt} is null, only its tokens are issued and accepted. */
  public Callers(
      Supplier<Accounts> accounts,
      LongSupplier wallClock,
      Duration tokenLife,
      boolean isCommonNameUser,
      JwtTokens jwt) {
    this.jwt = jwt;
    this.isCommonNameUser = isCommonNameUser;
    this.accounts = accounts;
    this.wallClock = wallClock;
    this.tokenMillis = tokenLife.toMillis();
  }

  /** Keeps for the services what this call shows: it may be asked for before the call ends. */
  public Context note(Context context, ServerCall<?, ?> call, Metadata headers) {
    String token = headers.containsKey(TOKEN) ? headers.get(TOKEN) : headers.get(AUTHORIZATION);
    if (token != null) {
      Credentials shown = new Credentials(withoutScheme(token), null);
      shown.mayBeOld =
          jwt != null && LENIENT_SERVICES.contains(call.getMethodDescriptor().getServiceName());
      return context.withValue(CREDENTIALS, shown);
    }
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null || !isCommonNameUser) {
      return context;
    }
    return context.withValue(CREDENTIALS, new Credentials(null, session));
  }

  private static String withoutScheme(String token) {
    return token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
  }

  /** Whether this call shows a token that is newer than what this member has applied. */
  public boolean isAhead(Context context) {
    Credentials shown = CREDENTIALS.get(context);
    if (shown == null || shown.token == null) {
      return false;
    }
    if (jwt == null) {
      return Tokens.isAhead(shown.token, accounts.get());
    }
    JwtTokens.Claims claims = jwt.verify(shown.token);
    return claims != null && claims.isAheadOf(accounts.get().revision());
  }

  /** Whether one of these changes may take a right away from the caller with this context. */
  public boolean mayLoseRights(Context context, Collection<AccountChange> changes) {
    if (changes.isEmpty()) {
      return false;
    }
    try {
      // A renewal accepts the most tokens.
      Caller caller = ofRenewal(context);
      return changes.stream().anyMatch(each -> Revocations.affects(each, caller, accounts.get()));
    } catch (RequestException e) {
      // The service refuses this caller anyway.
      return false;
    }
  }

  /** The common name in the client's certificate; null if there is none. */
  public static String commonName(SSLSession session) {
    try {
      // The most specific one counts, as in etcd: CN=alice,CN=Users is alice.
      String name = null;
      for (Rdn part : new LdapName(session.getPeerPrincipal().getName()).getRdns()) {
        Attribute common = part.toAttributes().get("CN");
        if (common != null) {
          name = common.get().toString();
        }
      }
      return name;
    } catch (SSLPeerUnverifiedException | NamingException e) {
      return null;
    }
  }

  /**
   * Who makes the call under way. To be asked in the service's method.
   *
   * @return null if he has not said it, or is unknown while nobody is asked
   * @throws RequestException if he says he is somebody whom he is not
   */
  public Caller current() throws RequestException {
    return of(Context.current());
  }

  /** The same of the call with this context. */
  public Caller of(Context context) throws RequestException {
    return of(context, wallClock.getAsLong());
  }

  /**
   * As {@link #of(Context)}, but accepts an expired token. jetcd reopens a keep-alive stream
   * without logging in again, and would lose its leases whenever a member restarts.
   */
  public Caller ofRenewal(Context context) throws RequestException {
    return of(context, ANY_TIME);
  }

  private Caller of(Context context, long nowMillis) throws RequestException {
    Accounts now = accounts.get();
    Credentials shown = now == Accounts.NONE ? null : CREDENTIALS.get(context);
    if (shown == null) {
      return null;
    }
    // Named also while nobody is asked here: that may have changed further on in the log.
    if (shown.token != null) {
      Caller caller =
          jwt == null
              ? Tokens.check(shown.token, nowMillis, now.tokenKey())
              : ofJwt(shown, nowMillis, now);
      if (caller == null && now.isEnabled()) {
        throw new RequestException(KvError.INVALID_TOKEN);
      }
      return caller;
    }
    String name = shown.commonName();
    if (name == null) {
      return null;
    }
    Account user = now.user(name);
    if (user == null && now.isEnabled()) {
      throw new RequestException(KvError.PERMISSION_DENIED);
    }
    return user == null ? null : new Caller(name, user.getSince());
  }

  private Caller ofJwt(Credentials shown, long nowMillis, Accounts now) throws RequestException {
    JwtTokens.Claims claims = jwt.verify(shown.token);
    if (claims == null || (nowMillis != ANY_TIME && !claims.isValidAt(nowMillis))) {
      return null;
    }
    Account user = now.user(claims.user());
    // A token from before the password was set may belong to an earlier user of that name.
    if (user == null || claims.revision() < user.getSince()) {
      return null;
    }
    if (now.isEnabled() && claims.revision() < now.revision() && !shown.mayBeOld) {
      throw new RequestException(KvError.OLD_AUTH_REVISION);
    }
    return new Caller(user.getName(), user.getSince());
  }

  /**
   * Who listens to a stream by now. A token that was good when he asked does not run out for that.
   *
   * @param asked who he was then, null for nobody
   */
  public Caller ofStream(Context context, Caller asked) throws RequestException {
    return asked != null && CREDENTIALS.get(context).token != null ? asked : of(context);
  }

  /** What the caller with this context may do now. */
  public Access access(Context context) throws RequestException {
    Caller caller = of(context);
    return Access.of(accounts.get(), caller);
  }

  /**
   * Whether the call under way is by any user, or needs none; if not, fails the client. Needs no
   * leader.
   */
  public boolean admits(StreamObserver<?> client) {
    try {
      access(Context.current());
      return true;
    } catch (RequestException e) {
      ServiceContext.fail(client, e.error());
      return false;
    }
  }

  /** Whether tokens are JSON Web Tokens, which take milliseconds to sign. */
  public boolean usesJwt() {
    return jwt != null;
  }

  /** A new JSON Web Token for this user. */
  String jwt(Caller caller, Accounts now) throws RequestException {
    if (!jwt.canSign()) {
      throw new RequestException(KvError.VERIFY_ONLY);
    }
    Account user = now.user(caller.name());
    // The password changed while it was checked; at this revision the token would outlive that.
    if (user == null || user.getSince() != caller.since()) {
      throw new RequestException(KvError.WRONG_PASSWORD);
    }
    return jwt.sign(caller.name(), now.revision(), wallClock.getAsLong());
  }

  /** A new token for this user. */
  String token(Caller caller, Accounts now) {
    long until = tokenMillis == 0 ? Long.MAX_VALUE : wallClock.getAsLong() + tokenMillis;
    return Tokens.sign(caller, until, now);
  }
}
