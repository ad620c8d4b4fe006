//go:build !windows

package listen

import "syscall"

// These are the errors of binding a socket that this package distinguishes. Windows has different
// codes for them; see errors_windows.go.
const errAddrInUse, errAddrNotAvailable, errFamilyNotSupported = syscall.EADDRINUSE, syscall.EADDRNOTAVAIL, syscall.EAFNOSUPPORT
