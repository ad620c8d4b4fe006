// Package bufpool reuses large temporary buffers, such as the buffer for a decompressed document.
// Allocating a megabyte for each request costs about as much as filling it, because the runtime
// clears the memory and collects garbage every few requests.
//
// The buffers are kept in one sync.Pool per size class, so the garbage collector frees unused
// buffers. The functions are safe for concurrent use.
package bufpool
