// SPDX-License-Identifier: Apache-2.0
/** Internal: the limits, network settings and failure encoding that client and server share. */
package dev.balsa.remote.common;
