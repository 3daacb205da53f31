// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Accounts;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.auth.Tokens;
import dev.balsa.examples.kv.machine.Access;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.proto.Account;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.naming.InvalidNameException;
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
final class Callers {
  static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final Context.Key<Credentials> CREDENTIALS = Context.key("balsa-credentials");

  /** What a call has shown; null for each that it has not. */
  private record Credentials(String token, String commonName) {}

  private final Supplier<Accounts> accounts;
  private final LongSupplier wallClock;
  private final long tokenMillis;

  /**
   * Tells callers apart.
   *
   * @param accounts those that there are
   * @param wallClock milliseconds of the epoch
   * @param tokenLife how long a token is good; zero for as long as its user's password
   */
  Callers(Supplier<Accounts> accounts, LongSupplier wallClock, Duration tokenLife) {
    this.accounts = accounts;
    this.wallClock = wallClock;
    this.tokenMillis = tokenLife.toMillis();
  }

  /** Keeps for the services what this call shows; nothing while nobody is asked for it. */
  Context note(Context context, ServerCall<?, ?> call, Metadata headers) {
    if (!accounts.get().isEnabled()) {
      return context;
    }
    String token = headers.containsKey(TOKEN) ? headers.get(TOKEN) : headers.get(AUTHORIZATION);
    Credentials shown =
        token == null
            ? new Credentials(
                null, commonName(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)))
            : new Credentials(token, null);
    return context.withValue(CREDENTIALS, shown);
  }

  private static String commonName(SSLSession session) {
    if (session == null) {
      return null;
    }
    try {
      for (Rdn part : new LdapName(session.getPeerPrincipal().getName()).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          return part.getValue().toString();
        }
      }
      return null;
    } catch (SSLPeerUnverifiedException | InvalidNameException e) {
      return null;
    }
  }

  /**
   * Who makes the call under way. To be asked in the service's method.
   *
   * @return null if he has not said it, or nobody is asked
   * @throws RequestException if he says he is somebody whom he is not
   */
  Caller current() throws RequestException {
    return of(Context.current());
  }

  /** The same of the call with this context. */
  Caller of(Context context) throws RequestException {
    Accounts now = accounts.get();
    Credentials shown = now.isEnabled() ? CREDENTIALS.get(context) : null;
    if (shown == null) {
      return null;
    }
    if (shown.token != null) {
      Caller caller = Tokens.check(shown.token, wallClock.getAsLong(), now.tokenKey());
      if (caller == null) {
        throw new RequestException(KvError.INVALID_TOKEN);
      }
      return caller;
    }
    if (shown.commonName == null) {
      return null;
    }
    Account user = now.user(shown.commonName);
    if (user == null) {
      throw new RequestException(KvError.PERMISSION_DENIED);
    }
    return new Caller(user.getName(), user.getSince());
  }

  /** What the caller with this context may do now. */
  Access access(Context context) throws RequestException {
    return Access.of(accounts.get(), of(context));
  }

  /** A new token for this user. */
  String token(Caller caller, ByteString key) {
    long until = tokenMillis == 0 ? Long.MAX_VALUE : wallClock.getAsLong() + tokenMillis;
    return Tokens.sign(caller, until, key);
  }
}
