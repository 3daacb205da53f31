// SPDX-License-Identifier: Apache-2.0
/** Lets a typed machine run the code of earlier releases until the version is raised. Not API. */
package dev.balsa.raft.service.release;
