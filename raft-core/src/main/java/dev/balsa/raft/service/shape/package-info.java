// SPDX-License-Identifier: Apache-2.0
/** Describes the records of derived codecs, and compares those of two binaries. Not API. */
package dev.balsa.raft.service.shape;
