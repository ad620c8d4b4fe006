package etldef

const (
	// TransformsMax limits the transforms of a task. Their positions share the task's progress in
	// the cluster state, and each has its own connections.
	TransformsMax = 16
	// CollectionsMax limits the collections of a transform, since each is a separate index to read.
	CollectionsMax = 64
	// TargetsMax bounds the tables, indexes and queues that a task declares.
	TargetsMax = 256
	// NameBytesMax bounds the name of a transform.
	NameBytesMax = 128
	// TargetBytesMax bounds the names of collections, tables, columns, indexes and queues.
	TargetBytesMax = 255
	// timeoutSecondsMax limits the timeouts of a definition to one day.
	timeoutSecondsMax = 24 * 60 * 60
)
