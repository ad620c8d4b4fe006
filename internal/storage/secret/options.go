package secret

// Options configures how memory is obtained. The zero value is valid.
type Options struct {
	// MustLock makes a failure to lock memory a *LockError. If it is false, a secret may be swapped
	// out to an unencrypted disk. If it is true, a system that allows too little locked memory
	// cannot open encrypted databases.
	MustLock bool
}
