// SPDX-License-Identifier: Apache-2.0
/**
 * Remote access over gRPC. Start at {@link dev.balsa.remote.RemoteServer} and {@link
 * dev.balsa.remote.RemoteClient}.
 */
package dev.balsa.remote;
