// Command blog is a sample application: a blog that keeps its posts and comments in Rookery.
//
//	blog publish URL/DATABASE FILE...
//	blog serve [-listen ADDRESS] [-public-url URL] [-title TITLE] URL/DATABASE
//
// Start at repository.go, which has all access to the database. The handlers in pages.go and
// feed.go present its results. Document IDs are readable, such as "posts/masked-ids", and are
// masked only where they become part of a URL.
//
// The process keeps no state, so several can serve the same database. It has no code for failover:
// the client moves each request to another node.
package main
