package memfs

import "errors"

// ErrPowerCut is returned by every mutating operation, starting with the one chosen with DieAtOp.
// Reads still succeed, so that the code under test can shut down.
var ErrPowerCut = errors.New("power cut")

var (
	errNotDirectory = errors.New("not a directory")
	errIsDirectory  = errors.New("is a directory")
	errNotEmpty     = errors.New("directory not empty")
)
