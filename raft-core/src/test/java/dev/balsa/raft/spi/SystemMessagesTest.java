// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisabledOnOs(OS.WINDOWS)
class SystemMessagesTest {
  private static final String QUOTA = "Das Kontingent (Quota) ist überschritten";

  @TempDir Path directory;

  private SystemMessages withCatalog(byte[] content) throws IOException {
    Path catalog = Files.write(directory.resolve("libc.mo"), content);
    List<String> mappings =
        List.of("7f00-7f10 r-xp 0 08:01 7  /lib/libc.so.6", "7f20-7f30 r--p 0 08:01 9  " + catalog);
    return SystemMessages.ofMappings(Files.write(directory.resolve("maps"), mappings));
  }

  @ParameterizedTest
  @CsvSource({"UTF-8,true", "ISO-8859-1,false"})
  void translatesTheKnownMessagesOfAMappedCatalog(String charset, boolean isLittleEndian)
      throws IOException {
    List<String> originals = List.of("", "Disk quota exceeded", "file");
    List<String> translations =
        List.of("Content-Type: x; charset=" + charset + "\n", QUOTA, "Datei");
    ByteBuffer catalog =
        ByteBuffer.allocate(500)
            .order(isLittleEndian ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
    catalog.putInt(0x950412de).putInt(0).putInt(3).putInt(20).putInt(44);
    int offset = 100;
    for (List<String> table : List.of(originals, translations)) {
      for (String text : table) {
        byte[] bytes = text.getBytes(Charset.forName(charset));
        catalog.putInt(bytes.length).putInt(offset).put(offset, bytes);
        offset += bytes.length + 1;
      }
    }

    assertThat(withCatalog(catalog.array()).inEnglish("/Datei: " + QUOTA))
        .isEqualTo("/Datei: Disk quota exceeded");
  }

  @Test
  void withoutAReadableCatalogTheTextStays() throws IOException {
    assertThat(withCatalog(new byte[10]).inEnglish(QUOTA)).isEqualTo(QUOTA);
    assertThat(SystemMessages.ofMappings(directory.resolve("no")).inEnglish(QUOTA))
        .isEqualTo(QUOTA);
  }
}
