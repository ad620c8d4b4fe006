// Package slowfs wraps a file system so that it writes as slowly as a cheap disk, such as an SD
// card. Start at [New].
//
// The simulated disk has one queue and no write cache. It serves one request at a time, in the
// order of arrival, so the writes and syncs of all files delay each other. Reads take no extra
// time, as if all data were in the page cache.
package slowfs
