package memfs

// An Option configures a new FS.
type Option func(*FS)

// DieAtOp cuts the power at operation i, counting from 0. That operation and all later ones fail
// with ErrPowerCut. AfterCrash then returns the surviving state, in which operation i may be
// complete, absent or partly done. Reads do not count as operations; see Kind.
func DieAtOp(i int) Option {
	return func(f *FS) { f.dieAt = i }
}

// OnPowerCut calls f at the moment when DieAtOp cuts the power. f must not use the file system.
func OnPowerCut(f func()) Option {
	return func(fs *FS) { fs.onPowerCut = f }
}

// Record retains all operations with their data, so that after a single run CrashAt can simulate a
// power cut at any of them. It uses memory for every byte written.
func Record() Option {
	return func(f *FS) { f.isRecording = true }
}

// WithoutCrashTracking disables crash simulation, which halves the memory usage and makes writes cheaper.
// Operations are not logged, and AfterCrash panics.
func WithoutCrashTracking() Option {
	return func(f *FS) { f.crashesDisabled = true }
}

// SizeBytesMax limits the total size of all files to n bytes; 0 means no limit. See also
// FS.SetSizeBytesMax.
func SizeBytesMax(n int64) Option {
	return func(f *FS) { f.sizeBytesMax = n }
}
