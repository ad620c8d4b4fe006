package etldef

const (
	// TransformsMax limits the transforms of a task. Their positions must all fit in the task's
	// progress in the cluster state, and each transform has its own connections.
	TransformsMax = 16
	// CollectionsMax limits the collections of a transform, since the changes of each collection
	// are read separately and then merged.
	CollectionsMax = 64
	// TargetsMax bounds the tables, indexes and queues that a task declares.
	TargetsMax = 256
	// TransformNameBytesMax bounds the name of a transform.
	TransformNameBytesMax = 128
	// TargetNameBytesMax bounds the names of tables, indexes and queues, and also of columns and
	// collections.
	TargetNameBytesMax = 255
	// timeoutSecondsMax limits the timeouts of a definition to one day.
	timeoutSecondsMax = 24 * 60 * 60
)
