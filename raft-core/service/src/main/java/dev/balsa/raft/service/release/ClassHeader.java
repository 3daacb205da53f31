// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * What the start of a class file says (JVM specification, section 4.1). Immutable.
 *
 * @param parent the path of the superclass's file
 * @param hasCall whether it names the method {@code runPreviousRelease}
 */
@NullMarked
record ClassHeader(boolean isAbstract, String parent, boolean hasCall) {
  /** For a resource, and for a class file that cannot be read. */
  static final ClassHeader NONE = new ClassHeader(true, "", false);

  /** Passes the path of each class that it names to {@code onClass}, and leaves the stream open. */
  static ClassHeader read(InputStream file, Consumer<String> onClass) {
    DataInputStream in = new DataInputStream(new BufferedInputStream(file));
    try {
      in.skipNBytes(8); // the magic number and the version
      String[] texts = new String[in.readUnsignedShort()];
      Map<Integer, Integer> classes = new HashMap<>();
      for (int i = 1; i < texts.length; i++) {
        switch (in.readByte()) {
          case 1 -> texts[i] = in.readUTF();
          case 7 -> classes.put(i, in.readUnsignedShort());
          case 8, 16, 19, 20 -> in.skipNBytes(2);
          case 15 -> in.skipNBytes(3);
          case 5, 6 -> {
            in.skipNBytes(8);
            i++; // a long or double takes two slots
          }
          default -> in.skipNBytes(4);
        }
      }
      classes.values().forEach(name -> onClass.accept(texts[name] + ".class"));
      boolean isAbstract = Modifier.isAbstract(in.readUnsignedShort());
      in.skipNBytes(2); // its own name
      String parent = texts[classes.getOrDefault(in.readUnsignedShort(), 0)] + ".class";
      return new ClassHeader(
          isAbstract, parent, Arrays.asList(texts).contains("runPreviousRelease"));
    } catch (IOException | IndexOutOfBoundsException e) {
      return NONE;
    }
  }
}
