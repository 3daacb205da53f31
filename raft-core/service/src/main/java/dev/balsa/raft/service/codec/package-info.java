// SPDX-License-Identifier: Apache-2.0
/** The implementation of {@code Codec}: derived codecs and their primitives. Not exported. */
package dev.balsa.raft.service.codec;
