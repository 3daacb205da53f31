// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Resolves host names to their current addresses.
 *
 * <p>{@link InetAddress} caches an address for 30 s and a failure for 10 s. The settings for that
 * are JVM-wide and read only once, so a library can neither rely on them nor change them. This
 * class avoids the cache instead:
 *
 * <ol>
 *   <li>It reads the hosts file itself.
 *   <li>It asks the JVM for other names with a mix of upper and lower case that changes over time.
 *       DNS ignores case and the JVM's cache does not, so each new spelling reaches the system's
 *       resolver, with its search domains and other settings.
 * </ol>
 *
 * <p><b>Threads.</b> Any. Resolving a name blocks.
 */
@NullMarked
public final class HostNames {
  /** The JVM's default time to cache an address, and a second. */
  private static final long CACHE_NANOS = TimeUnit.SECONDS.toNanos(31);

  /** A spelling is used at least this long, which limits the queries for one name. */
  private static final long MIN_SPELLING_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Limits one name to 256 entries in the JVM's cache, even if they never expire. */
  private static final int MAX_VARIED_LETTERS = 8;

  /** What the JVM parses as an IP address, or rejects, without a look-up. */
  private static final Pattern LITERAL =
      Pattern.compile("((25[0-5]|2[0-4]\\d|[01]?\\d?\\d)(\\.(?!$)|$)){4}|\\p{XDigit}*:.*");

  /** The JVM's look-up. */
  public interface Lookup {
    InetAddress[] addressesOf(String host) throws UnknownHostException;
  }

  private final Path hostsFile;
  private final Lookup jvm;
  private final LongSupplier nanoTime;

  /** A resolver with this hosts file, look-up and monotonic clock in nanoseconds. */
  public HostNames(Path hostsFile, Lookup jvm, LongSupplier nanoTime) {
    this.hostsFile = hostsFile;
    this.jvm = jvm;
    this.nanoTime = nanoTime;
  }

  /** The resolver for this JVM. Pass {@code System::nanoTime} as the clock. */
  public static HostNames system(LongSupplier nanoTime) {
    return new HostNames(
        Path.of(System.getProperty("jdk.net.hosts.file", defaultHostsFile())),
        InetAddress::getAllByName,
        nanoTime);
  }

  /** On Windows any user could create /etc/hosts, and so redirect peers. */
  private static String defaultHostsFile() {
    return DataFiles.isWindows()
        ? Objects.requireNonNullElse(System.getenv("SystemRoot"), "C:/Windows")
            + "/System32/drivers/etc/hosts"
        : "/etc/hosts";
  }

  /**
   * The addresses that a host has now; at least one. Does not block for an IP address.
   *
   * @param host a name, or an IP address without brackets
   */
  public List<InetAddress> resolve(String host) throws UnknownHostException {
    List<InetAddress> resolved = new ArrayList<>();
    for (InetAddress each : addressesOf(host)) {
      // Without the spelling that was looked up, which would otherwise appear in error messages.
      resolved.add(
          each instanceof Inet6Address six && six.getScopeId() != 0
              ? Inet6Address.getByAddress(null, six.getAddress(), six.getScopeId())
              : InetAddress.getByAddress(each.getAddress()));
    }
    return resolved;
  }

  private static String canonical(String name) {
    return name.replaceFirst("\\.$", "").toLowerCase(Locale.ROOT);
  }

  private List<InetAddress> addressesOf(String host) throws UnknownHostException {
    if (LITERAL.matcher(host).matches()) {
      return List.of(InetAddress.getAllByName(host));
    }
    // Also needed for correctness: the hosts file lookups of the JDK and of musl respect case, so
    // another spelling would miss an entry that is meant to override DNS.
    List<InetAddress> listed = listed(canonical(host));
    if (!listed.isEmpty()) {
      return listed;
    }
    if (canonical(host).equals("localhost")) {
      return List.of(jvm.addressesOf("localhost"));
    }
    try {
      return List.of(jvm.addressesOf(currentSpelling(host)));
    } catch (UnknownHostException e) {
      // A resolver that respects case knows the name only as it was written.
      return List.of(jvm.addressesOf(host));
    }
  }

  /** A spelling whose previous use is older than the JVM's cache entry for it. */
  private String currentSpelling(String host) {
    char[] chars = host.toLowerCase(Locale.ROOT).toCharArray();
    List<Integer> letters = new ArrayList<>();
    for (int i = 0; i < chars.length && letters.size() < MAX_VARIED_LETTERS; i++) {
      if (chars[i] >= 'a' && chars[i] <= 'z') {
        letters.add(i);
      }
    }
    // A name with few letters has few spellings, and each has to last longer.
    int spellings = 1 << letters.size();
    long period = Math.max(MIN_SPELLING_NANOS, CACHE_NANOS / Math.max(1, spellings - 1));
    long upperCaseBits = Math.floorDiv(nanoTime.getAsLong(), period);
    for (int letter : letters) {
      if ((upperCaseBits & 1) != 0) {
        chars[letter] = Character.toUpperCase(chars[letter]);
      }
      upperCaseBits >>= 1;
    }
    return new String(chars);
  }

  /** The hosts file's addresses for a name, in the JVM's order of address families. */
  private List<InetAddress> listed(String name) {
    List<InetAddress> found = new ArrayList<>();
    try (BufferedReader lines = Files.newBufferedReader(hostsFile, StandardCharsets.ISO_8859_1)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (!line.toLowerCase(Locale.ROOT).contains(name)) {
          continue;
        }
        String[] words = line.split("#", -1)[0].strip().split("\\s+", -1);
        if (LITERAL.matcher(words[0]).matches()
            && Arrays.stream(words).skip(1).map(HostNames::canonical).anyMatch(name::equals)) {
          found.add(InetAddress.getByName(words[0]));
        }
      }
    } catch (IOException e) {
      // No readable hosts file, as on Windows: the JVM's look-up covers it.
      return List.of();
    }
    if (Boolean.getBoolean("java.net.preferIPv4Stack")) {
      found.removeIf(Inet6Address.class::isInstance);
    }
    boolean prefersIpv6 = Boolean.getBoolean("java.net.preferIPv6Addresses");
    found.sort(Comparator.comparing(each -> (each instanceof Inet6Address) != prefersIpv6));
    return List.copyOf(found);
  }
}
