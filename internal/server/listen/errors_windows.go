package listen

import "golang.org/x/sys/windows"

// Package syscall has the POSIX names here too, but no call ever returns them.
const errTaken, errNoSuchAddress, errNoSuchFamily = windows.WSAEADDRINUSE, windows.WSAEADDRNOTAVAIL, windows.WSAEAFNOSUPPORT
