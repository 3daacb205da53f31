/** The settings for lease reads, and the lease that a leader holds. */
package dev.balsa.raft.lease;
