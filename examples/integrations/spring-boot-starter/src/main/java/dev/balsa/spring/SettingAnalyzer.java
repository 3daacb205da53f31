// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.server.settings.SettingException;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Makes Boot print the message about a wrong property in place of a stack trace. */
@NullMarked
final class SettingAnalyzer extends AbstractFailureAnalyzer<SettingException> {
  @Override
  protected FailureAnalysis analyze(Throwable root, SettingException cause) {
    return new FailureAnalysis(cause.getMessage(), "Correct the property and start again.", cause);
  }
}
