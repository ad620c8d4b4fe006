//go:build encrypted

package storagetest

import "github.com/rookerydb/rookery/internal/storage"

// Encrypted reports whether the helpers create encrypted environments.
const Encrypted = true

// variant adapts opts to the build tag. Here it enables encryption for every environment that these
// helpers create, so that the whole test suite runs encrypted. Algorithm 0 selects the algorithm
// that suits the CPU.
func variant(opts storage.Options) storage.Options {
	opts.Encryption = Encryption(0, 1)
	return opts
}
