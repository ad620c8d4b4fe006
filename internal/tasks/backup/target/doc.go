// Package target is where backups lie: a folder, a bucket, a container or an SFTP server, behind one interface.
//
// Start at Target (target.go) and Options.Open (open.go). Settings (settings.go) is what a definition says of its targets.
//
// Files are only added and removed, never changed or renamed, so that write-once storage and credentials that cannot delete are enough. The package knows
// nothing of what the files hold. The clients of remote targets are large: they lie in the packages below this one, and the program hands remote.Connect down.
package target
