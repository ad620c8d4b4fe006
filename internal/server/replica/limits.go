package replica

import "time"

const (
	// InitialBytes is the disk space that a new replica must find: twice the size of its first files.
	InitialBytes = 1 << 20
	// dirNameBytesMax bounds the name of a database's directory. Most file systems allow 255 bytes.
	dirNameBytesMax = 200
	// lagTimeMax is how long a node counts lag for one listing of tasks. It is well below
	// noderpc.StatusTimeout.
	lagTimeMax = time.Second
)
