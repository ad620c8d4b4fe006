package replica

import "time"

const (
	// InitialBytes is the free disk space that a new replica requires: twice the size of its first
	// files.
	InitialBytes = 1 << 20
	// dirNameBytesMax bounds the length of the name of a database's directory. Most file systems
	// allow 255 bytes.
	dirNameBytesMax = 200
	// lagTimeMax bounds the time that a node spends computing lag for one listing of tasks. It is
	// well below noderpc.StatusTimeout.
	lagTimeMax = time.Second
)
