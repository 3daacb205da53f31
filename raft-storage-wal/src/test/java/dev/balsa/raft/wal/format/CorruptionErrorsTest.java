// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.spi.Diagnosis;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

class CorruptionErrorsTest {
  @Test
  void theFirstWalExceptionOfAProcessCanReportCorruption() throws Exception {
    URL classes = CorruptionErrors.class.getProtectionDomain().getCodeSource().getLocation();
    URL core = Diagnosis.class.getProtectionDomain().getCodeSource().getLocation();
    // In a new class loader WalException has not been initialized yet.
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes, core}, ClassLoader.getPlatformClassLoader())) {
      IOException cause = new IOException("bad sector");
      Throwable error =
          (Throwable)
              loader
                  .loadClass(CorruptionErrors.class.getName())
                  .getMethod("create", String.class, Throwable.class)
                  .invoke(null, "cannot read", cause);

      assertThat(error).hasMessage("cannot read").hasCause(cause);
      assertThat(error.getClass().getMethod("isDamage").invoke(error)).isEqualTo(true);
    }
  }
}
