// Package advisor finds static indexes that cost work at every write and could be deleted.
//
// Start at Service.List (service.go). An index is unused if every node of the database group reports
// that no query has read it for a week. It is covered if another index has all of its fields
// (cover.go). Auto-indexes get no advice, because the server deletes them itself. Package shape has
// the advice on queries; hints.go passes both kinds on to the notification center.
//
// The server runs Service.Run in a goroutine. List starts one for each other node, and waits for
// them. The package has no locks.
package advisor
