package secret

import "golang.org/x/sys/unix"

// lockHint is the advice in the message of a LockError.
const lockHint = "raise the limit of locked memory: ulimit -l, or LimitMEMLOCK= of the systemd unit"

// hideFromDumps excludes b from core dumps. It has no effect on kernels too old to support that.
func hideFromDumps(b []byte) { _ = unix.Madvise(b, unix.MADV_DONTDUMP) }
