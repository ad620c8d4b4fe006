// Package objstore provides one interface to the places where backups are stored, which are called
// targets: a local folder, an S3 bucket, an Azure container or an SFTP server.
//
// Start at Target (target.go) and Options.Open (open.go). Settings (settings.go) holds the target
// settings of a backup definition. A Destination holds the settings for one target, and opening it
// yields the Target. The settings may name a Script, an external program that prints further
// settings, such as credentials.
//
// Once a file is stored, it is never modified or renamed, only deleted. Write-once storage and
// credentials without delete permission are therefore sufficient for making backups, although old
// backups then cannot be removed. The package knows nothing about the contents of files. The client
// libraries for remote targets are large, so they live in subpackages, and the main package passes
// remote.Connect in through Options.
package objstore
