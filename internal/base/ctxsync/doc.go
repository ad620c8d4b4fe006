// Package ctxsync provides a lock for operations that must run one at a time, and that wait for the
// network, a timer or another process.
//
// A sync.Mutex is unsuitable for them. Its waiters cannot give up when their context ends, so they
// accumulate behind a holder that hangs. They also stop the virtual time of testing/synctest, so a
// holder that waits for a timer never continues.
package ctxsync
