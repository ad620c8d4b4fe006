package secret

// lockHint is the advice in the message of a LockError.
const lockHint = "raise the limit of locked memory: ulimit -l"

// hideFromDumps does nothing. macOS has no such madvise option, and writes no core dumps by
// default.
func hideFromDumps([]byte) {}
