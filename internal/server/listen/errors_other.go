//go:build !windows

package listen

import "syscall"

const errAddrInUse, errAddrNotAvailable, errFamilyNotSupported = syscall.EADDRINUSE, syscall.EADDRNOTAVAIL, syscall.EAFNOSUPPORT
