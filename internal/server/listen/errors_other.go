//go:build !windows

package listen

import "syscall"

const errTaken, errNoSuchAddress, errNoSuchFamily = syscall.EADDRINUSE, syscall.EADDRNOTAVAIL, syscall.EAFNOSUPPORT
