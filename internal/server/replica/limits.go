package replica

import "time"

const (
	// FreeDiskBytesMin is the free disk space that a new replica requires: twice the size of its
	// first files.
	FreeDiskBytesMin = 1 << 20
	// dirNameBytesMax is the length at which DirName truncates a name, before it appends the hash.
	// Most file systems allow 255 bytes.
	dirNameBytesMax = 200
	// lagTimeMax bounds the time that a node spends computing lag for one listing of tasks. It is
	// well below noderpc.StatusTimeout.
	lagTimeMax = time.Second
)
