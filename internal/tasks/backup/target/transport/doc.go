// Package transport is the HTTP transport of the S3 and Azure targets. Start at New.
//
// It connects by the node's outgoing policy, ends requests that stall, and words the errors of the network without the URL, which may hold a token.
package transport
