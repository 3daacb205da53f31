// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.frozen.api.v1;

import org.springframework.stereotype.Component;

/** A bean of a versioned API, whose package only looks like a copy. */
@Component
public final class Routes {}
