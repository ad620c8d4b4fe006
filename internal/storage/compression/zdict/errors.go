package zdict

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports bytes that are not a valid encoding.
type CorruptError struct {
	What   string // the affected object: a value, a dictionary, or a file of dictionary copies (see Copies)
	Reason string
}

func (*CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string { return fmt.Sprintf("%s is corrupt: %s", e.What, e.Reason) }

// UnknownDictionaryError reports a value that cannot be read because its dictionary is missing.
type UnknownDictionaryError struct{ ID uint32 }

// Kind returns fault.Corrupt, because a dictionary is only removed once no value needs it.
func (*UnknownDictionaryError) Kind() fault.Kind { return fault.Corrupt }

func (e *UnknownDictionaryError) Error() string {
	return fmt.Sprintf("value was compressed with dictionary %d, which is missing", e.ID)
}

// SealedError reports an encrypted file of dictionary copies (see Copies) that was read without a
// Sealer (Sealed is true), or an unencrypted one that was read with a Sealer (Sealed is false). The
// unencrypted file is rejected so that write access to an encrypted environment's directory is not
// enough to inject dictionaries.
type SealedError struct{ Sealed bool }

func (*SealedError) Kind() fault.Kind { return fault.Forbidden }

func (e *SealedError) Error() string {
	if e.Sealed {
		return "copies of dictionaries are encrypted, and there is no key"
	}
	return "copies of dictionaries are not encrypted, but the environment is"
}

// NewerFormatError reports a dictionary, or a file of dictionary copies, that was written by a
// newer release.
type NewerFormatError struct {
	What            string
	Found, Readable uint32 // the version found, and the newest one supported
}

func (*NewerFormatError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerFormatError) Error() string {
	return fmt.Sprintf("%s has format %d, this version reads up to %d: open it with the version that wrote it", e.What, e.Found, e.Readable)
}

// UntrainableError reports samples from which no dictionary can be trained, because they are too
// few, too short, or have nothing in common.
type UntrainableError struct{ Err error }

func (*UntrainableError) Kind() fault.Kind { return fault.Invalid }

func (e *UntrainableError) Error() string {
	return fmt.Sprintf("cannot train a dictionary from the samples: %v", e.Err)
}

func (e *UntrainableError) Unwrap() error { return e.Err }
