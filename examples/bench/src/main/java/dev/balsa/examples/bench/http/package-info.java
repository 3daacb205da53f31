// SPDX-License-Identifier: Apache-2.0
/** What a call with JSON costs a member, in plain HTTP and in gRPC. */
package dev.balsa.examples.bench.http;
