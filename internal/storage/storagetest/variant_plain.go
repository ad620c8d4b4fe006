//go:build !encrypted

package storagetest

import "github.com/rookerydb/rookery/internal/storage"

// Encrypted reports whether the helpers create encrypted environments.
const Encrypted = false

func variant(opts storage.Options) storage.Options { return opts }
