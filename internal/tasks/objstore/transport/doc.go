// Package transport is the HTTP transport of the S3 and Azure targets. Start at New.
//
// It connects according to the node's egress policy, cancels requests that stall, and removes the
// URL, which may contain a token, from network errors.
package transport
