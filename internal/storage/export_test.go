package storage

// KeysOpen says whether the keys are in memory.
func (e *Env) KeysOpen() bool {
	e.vault.mu.Lock()
	defer e.vault.mu.Unlock()
	return e.vault.keys != nil
}

// Unrecorded returns o without the recording of writes and syncs.
func Unrecorded(o Options) Options {
	o.unrecorded = true
	return o
}

// PooledBytes returns how much memory of released buffers is kept.
func (e *Env) PooledBytes() int64 {
	e.pool.mu.Lock()
	defer e.pool.mu.Unlock()
	return int64(len(e.pool.free)) * pageBytes
}

// MappingForbidden says that this program maps no files, whatever the options say.
const MappingForbidden = mappingForbidden

// DropWindow makes the export read anew, as it does all the time in a file that is larger than those of tests.
func (x *Export) DropWindow() { x.window = x.window[:0] }
