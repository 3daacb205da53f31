// SPDX-License-Identifier: Apache-2.0
/** The built-in codecs, and those that are derived from records. */
package dev.balsa.raft.service.codec;
