// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.Compare;
import dev.balsa.examples.kv.proto.MemberRemoveRequest;
import io.grpc.StatusException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonParsingTest {
  /** Each character stands for one byte, and a single quote for a double one. */
  private static byte[] parse(Descriptor type, String fields) throws StatusException {
    byte[] text = ("{" + fields.replace('\'', '"') + "}").getBytes(StandardCharsets.ISO_8859_1);
    return JsonParsing.toProtobuf(type, text, text.length);
  }

  private static Compare compare(String fields) throws Exception {
    return Compare.parseFrom(parse(Compare.getDescriptor(), fields));
  }

  @ParameterizedTest
  @ValueSource(strings = {"+/8=", "+/8", "-_8=", "-_8", "+\\/8=\\n", "+\\r\\n/8\\n=", "+/9="})
  void base64HasSeveralSpellings(String text) throws Exception {
    assertThat(compare("'key':'" + text + "'").getKey().toByteArray()).containsExactly(0xfb, 0xff);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "dg=",
        "dg===",
        "dnZ2=",
        "dnZ2====",
        "=",
        "d g==",
        "dg== ",
        "dg==dg==",
        "-/8=",
        "hello",
        "\\u0164g=="
      })
  void malformedBase64IsRefused(String text) {
    assertThatThrownBy(() -> compare("'key':'" + text + "'"))
        .hasMessageContaining("field key must be standard or URL-safe Base64");
  }

  @Test
  void integersAreExact() throws Exception {
    for (String ten : List.of("10", "'10'", "10.0", "1e1", "'100E-1'")) {
      assertThat(compare("'value':null,'version':" + ten).getVersion()).isEqualTo(10);
    }
    assertThat(compare("'lease':9223372036854775807").getLease()).isEqualTo(Long.MAX_VALUE);
    assertThat(compare("'lease':-9223372036854775808").getLease()).isEqualTo(Long.MIN_VALUE);
    byte[] largest = parse(MemberRemoveRequest.getDescriptor(), "'ID':18446744073709551615");
    assertThat(MemberRemoveRequest.parseFrom(largest).getID()).isEqualTo(-1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'lease':1.5",
        "'lease':'+1'",
        "'lease':'010'",
        "'lease':'1.'",
        "'lease':''",
        "'lease':'\\u0661'",
        "'lease':9223372036854775808",
        "'result':1.5",
        "'result':4294967297",
        "'key':'aw==','key':'dg=='",
        "'range_end':null,'rangeEnd':''",
        "'version':0,'value':''"
      })
  void ambiguousFieldsAreRefused(String fields) {
    assertThatThrownBy(() -> compare(fields))
        .hasMessageStartingWith("INVALID_ARGUMENT: invalid Compare: field ");
  }

  @Test
  void invalidUnicodeIsRefusedInsteadOfReplaced() throws Exception {
    Descriptor role = AuthRoleAddRequest.getDescriptor();
    assertThatThrownBy(() -> parse(role, "'name':'ÿ'")).hasMessageContaining("must be UTF-8");
    assertThatThrownBy(() -> parse(role, "'name':'\\ud800'")).hasMessageContaining("valid Unicode");
    assertThat(AuthRoleAddRequest.parseFrom(parse(role, "'name':'\\ud83d\\ude00'")).getName())
        .isEqualTo(Character.toString(0x1f600));
  }
}
