// Package httpcache is a size-limited LRU cache of response bodies and their ETags.
//
// Start at [Cache]. The package only handles storage and eviction, and knows nothing about
// requests. The caller revalidates an entry with the server, using If-None-Match, each time it uses
// it.
package httpcache
