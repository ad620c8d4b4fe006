package definition

const (
	// TransformsMax bounds the transforms of a task. Their positions share the task's progress in the cluster's state, and each has connections of its own.
	TransformsMax = 16
	// CollectionsMax bounds the collections of a transform: each is an index to read from.
	CollectionsMax = 64
	// TargetsMax bounds the tables, indexes and queues that a task declares.
	TargetsMax = 256
	// NameBytesMax bounds the name of a transform.
	NameBytesMax = 128
	// TargetBytesMax bounds the names of collections, tables, columns, indexes and queues.
	TargetBytesMax = 255
	// timeoutSecondsMax is a day.
	timeoutSecondsMax = 24 * 60 * 60
)
