// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the gRPC services and the resource limits behind {@link dev.balsa.remote.RemoteServer}.
 */
package dev.balsa.remote.server;
