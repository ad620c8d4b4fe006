// Package transport is the HTTP transport of the S3 and Azure targets. Start at New.
//
// It connects only to addresses that the node's egress.Policy allows, cancels requests that stall,
// and removes the URL, which may contain an Azure SAS token, from network errors.
package transport
