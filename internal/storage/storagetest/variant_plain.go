//go:build !encrypted

package storagetest

import "github.com/rookerydb/rookery/internal/storage"

// Encrypted reports whether the helpers create encrypted environments.
const Encrypted = false

// variant adapts opts to the build tag. Without the tag "encrypted", it changes nothing.
func variant(opts storage.Options) storage.Options { return opts }
