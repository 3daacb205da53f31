// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a class file names (JVM specification, chapter 4). Names have the internal form, such as
 * {@code java/util/List}. Immutable.
 */
@NullMarked
final class ClassFile {
  private static final int TEXT = 1;
  private static final int CLASS = 7;
  private static final int STRING = 8;
  private static final int ABSTRACT = 0x400;

  private final byte[] file;
  private final ByteBuffer bytes;

  /** The offset of each constant; 0 for an unused slot. */
  private final int[] offsets;

  /** The offsets of what follows the constants, and of the class's own attributes. */
  private final int body;

  private final List<Integer> attributes = new ArrayList<>();
  private final List<Integer> memberNames = new ArrayList<>();

  private ClassFile(byte[] file) {
    this.file = file;
    bytes = ByteBuffer.wrap(file);
    offsets = new int[bytes.getChar(8)];
    int at = 10;
    for (int i = 1; i < offsets.length; i++) {
      offsets[i] = at;
      switch (file[at]) {
        case TEXT -> at += 3 + bytes.getChar(at + 1);
        case CLASS, STRING, 16, 19, 20 -> at += 3;
        case 15 -> at += 4;
        case 5, 6 -> {
          at += 9;
          i++; // a long or double takes two slots
        }
        default -> at += 5;
      }
    }
    body = at;
    at += 8 + 2 * bytes.getChar(at + 6);
    for (int table = 0; table < 2; table++) { // the fields, then the methods
      int members = bytes.getChar(at);
      at += 2;
      for (int i = 0; i < members; i++) {
        memberNames.add(at + 2);
        at = readAttributes(at + 6, new ArrayList<>());
      }
    }
    var _ = readAttributes(at, attributes);
  }

  /** Null if the file is no class, which a resource with that ending may be. */
  static @Nullable ClassFile parse(byte[] file) {
    try {
      return ByteBuffer.wrap(file).getInt(0) == 0xCAFEBABE ? new ClassFile(file) : null;
    } catch (IndexOutOfBoundsException malformed) {
      return null;
    }
  }

  /** Adds the offset of each attribute of a table, and returns the table's end. */
  private int readAttributes(int table, List<Integer> found) {
    int at = table + 2;
    for (int left = bytes.getChar(table); left > 0; left--) {
      found.add(at);
      at += 6 + bytes.getInt(at + 2);
    }
    return at;
  }

  /** The constant whose index is at this offset, as text. */
  private String textAt(int offset) {
    return describe(bytes.getChar(offset));
  }

  /** A constant, with those that it refers to in place of their indexes. */
  private String describe(int index) {
    int at = offsets[index];
    return switch (at == 0 ? 0 : file[at]) {
      case 0 -> "";
      case TEXT -> new String(file, at + 3, bytes.getChar(at + 1), UTF_8);
      case CLASS, STRING, 16, 19, 20 -> textAt(at + 1);
      case 9, 10, 11, 12 -> textAt(at + 1) + " " + textAt(at + 3);
      case 15 -> file[at + 1] + " " + textAt(at + 2);
      case 17, 18 -> (int) bytes.getChar(at + 1) + " " + textAt(at + 3);
      case 5, 6 -> Long.toString(bytes.getLong(at + 1));
      default -> Integer.toString(bytes.getInt(at + 1));
    };
  }

  private List<String> constants(int tag) {
    List<String> found = new ArrayList<>();
    for (int i = 1; i < offsets.length; i++) {
      if (offsets[i] > 0 && file[offsets[i]] == tag) {
        found.add(describe(i));
      }
    }
    return found;
  }

  boolean isAbstract() {
    return (bytes.getChar(body) & ABSTRACT) != 0;
  }

  String parent() {
    return textAt(body + 4);
  }

  /** All its names, descriptors and literals. */
  List<String> texts() {
    return constants(TEXT);
  }

  List<String> literals() {
    return constants(STRING);
  }

  /** The classes that its code uses, without those that only a descriptor names. */
  List<String> usedClasses() {
    List<String> used = constants(CLASS);
    used.removeIf(name -> name.startsWith("["));
    return used;
  }

  /** Also those in descriptors, signatures and annotations. A name may occur several times. */
  List<String> namedClasses() {
    List<String> names = usedClasses();
    texts().forEach(text -> addClassesIn(text, names));
    return names;
  }

  /** The classes of its constructors' parameters, and of their type arguments. */
  List<String> parameterClasses() {
    List<String> names = new ArrayList<>();
    for (int name : memberNames) {
      if (textAt(name).equals("<init>")) {
        addClassesIn(textAt(name + 2), names);
        List<Integer> own = new ArrayList<>();
        var _ = readAttributes(name + 4, own);
        own.stream()
            .filter(at -> textAt(at).equals("Signature"))
            .forEach(at -> addClassesIn(textAt(at + 6), names));
      }
    }
    return names;
  }

  private static void addClassesIn(String descriptor, List<String> names) {
    int last = descriptor.lastIndexOf(';');
    for (int at = descriptor.indexOf('L'); at >= 0 && at < last; at = descriptor.indexOf('L', at)) {
      int start = at + 1;
      while (";<:".indexOf(descriptor.charAt(at)) < 0) {
        at++;
      }
      names.add(descriptor.substring(start, at));
    }
  }

  /**
   * The file without the order of a sealed type's subclasses, which depends on the order in which
   * javac has met them. That order also numbers all constants that are written after it.
   */
  byte[] canonicalBytes() {
    int sealed =
        attributes.stream()
            .filter(at -> textAt(at).equals("PermittedSubclasses"))
            .findFirst()
            .orElse(0);
    if (sealed == 0) {
      return file;
    }
    int firstLate = bytes.getChar(sealed);
    List<String> late =
        new ArrayList<>(
            IntStream.range(firstLate, offsets.length).mapToObj(this::describe).sorted().toList());
    for (int at : attributes.subList(attributes.indexOf(sealed), attributes.size())) {
      switch (textAt(at)) {
        case "PermittedSubclasses" -> late.add(sortedRows(at, 2));
        case "InnerClasses" -> late.add(sortedRows(at, 8));
        case "BootstrapMethods" -> late.add(bootstrapMethods(at));
        default -> {
          return file; // another compiler's layout
        }
      }
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(file, 0, offsets[firstLate]);
    out.write(file, body, sealed - body);
    out.writeBytes(late.toString().getBytes(UTF_8));
    return out.toByteArray();
  }

  /** The classes with which the rows of a table begin. */
  private String sortedRows(int attribute, int rowBytes) {
    return IntStream.range(0, bytes.getChar(attribute + 6))
        .mapToObj(row -> textAt(attribute + 8 + row * rowBytes))
        .sorted()
        .toList()
        .toString();
  }

  private String bootstrapMethods(int attribute) {
    List<String> parts = new ArrayList<>();
    int at = attribute + 8;
    for (int left = bytes.getChar(attribute + 6); left > 0; left--) {
      parts.add(textAt(at));
      int end = at + 4 + 2 * bytes.getChar(at + 2);
      for (at += 4; at < end; at += 2) {
        parts.add(textAt(at));
      }
    }
    return parts.toString();
  }
}
