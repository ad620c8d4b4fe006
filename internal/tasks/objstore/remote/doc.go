// Package remote creates the remote backup targets: S3, Azure and SFTP. Start at Connect.
//
// The client libraries of these targets are large. Only the packages that assemble a server (the
// rookery command and the root package) import this one, and they pass Connect on through
// objstore.Options. The server's other packages and their tests therefore compile without those
// libraries.
package remote
