package listen

import "golang.org/x/sys/windows"

// Package syscall defines the POSIX error names on Windows too, but no system call returns them.
const errAddrInUse, errAddrNotAvailable, errFamilyNotSupported = windows.WSAEADDRINUSE, windows.WSAEADDRNOTAVAIL, windows.WSAEAFNOSUPPORT
