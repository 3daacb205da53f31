// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.Settings;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The TLS of one port, and how messages refer to it.
 *
 * @param tls null without TLS
 * @param property the property that names the trusted CAs
 * @param properties all properties that TLS needs, as a phrase
 */
@NullMarked
public record PortSecurity(@Nullable PortTls tls, String property, String properties) {
  String remedy(Setting plaintext) {
    return "set %s, or %s=true on a trusted network".formatted(properties, plaintext.property());
  }

  void checkPlaintext(Settings settings, Setting plaintext) {
    require(
        tls == null || !settings.isOn(plaintext),
        plaintext.property(),
        "contradicts " + property + "; remove one");
  }
}
