// SPDX-License-Identifier: Apache-2.0

/**
 * What a member serves over HTTP (the JSON gateway, health checks, version) and its Prometheus
 * metrics. Internal to the server.
 */
package dev.balsa.examples.kv.server.http;
