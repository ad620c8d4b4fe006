package clustertx

import "time"

const (
	// applyInterval is how often the node checks for stored cluster-wide transactions. It applies
	// the transactions that no request is waiting for, and confirms the applied transactions, so
	// that the cluster can delete them.
	applyInterval = 2 * time.Second
	// prepareWriteTimeout limits how long a backlog of transactions delays an ordinary write.
	prepareWriteTimeout = time.Second

	// applyBatchBytesMax and applyBatchTransactionsMax limit the total size and the number of
	// cluster-wide transactions that are applied in one batch.
	applyBatchBytesMax        = 8 << 20
	applyBatchTransactionsMax = 1024

	// dryRunIndexOffset places a dry run after the transactions that commit while it is queued. The
	// replica would otherwise skip it as already applied.
	dryRunIndexOffset = 1 << 20

	// guardWriteBytes is the approximate size of the write of an atomic guard in the log.
	guardWriteBytes = 256
)

const (
	// A backlog may take 1/backlogShare of the free space of the fullest disk, and at least backlogQuotaMin.
	backlogShare    = 4
	backlogQuotaMin = 8 << 20
	// backlogInterval is how long a measurement of a backlog is used.
	backlogInterval = 100 * time.Millisecond
	// backlogWaitMax is how long writes wait for a full backlog. Running replicas confirm twice in that time.
	backlogWaitMax = 2 * applyInterval

	// lateAfter is the age from which a write set is too old for the commit that applies it to be a restore point.
	lateAfter = 10 * time.Second
)
