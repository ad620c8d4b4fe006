package queuesink

import "time"

const (
	// ScriptsMax limits the scripts of a sink. Each has its own connection.
	ScriptsMax = 16
	// QueuesMax limits the queues of a script.
	QueuesMax = 64
	// nameBytesMax limits the name of a script or a queue.
	nameBytesMax = 255

	// MessageBytesMax limits the size of a message, like the limit on what a script can pass to
	// put(). A larger message pauses the task instead of becoming a dead letter, because a dead
	// letter holds the whole message.
	MessageBytesMax = 16 << 20
	// inputBytesMax limits the part of a message that its dead letter displays.
	inputBytesMax = 8 << 10

	// WindowDefault is the default deduplication window.
	WindowDefault = 24 * time.Hour
	// WindowMax is the longest allowed deduplication window. Each message ID in the window is
	// stored as a small document.
	WindowMax = 30 * 24 * time.Hour
	// expireInterval is the time between two removals of expired receipts. The first removal waits
	// as long, so that after a long stop the broker can redeliver the unacknowledged messages while
	// their receipts still exist.
	expireInterval = time.Minute
	// expireBatchMax limits the receipts deleted in one transaction. expireScanMax limits the
	// checkpoints, of all sinks, that are scanned in one snapshot.
	expireBatchMax = 512
	expireScanMax  = 8192

	// A batch of messages is split into several transactions if its planned writes reach
	// transactionBytesMax, or if running its scripts takes planTimeMax.
	transactionBytesMax = 16 << 20
	planTimeMax         = time.Second
	// replanTimeMax limits the time for running scripts again inside the write transaction, where
	// they block all other writers.
	replanTimeMax = 50 * time.Millisecond
	// scriptTimeMax limits one script run outside the write transaction, even if the settings allow
	// more.
	scriptTimeMax = 30 * time.Second
	// attemptsMax is the number of consecutive transactions that may end without storing their
	// first message, because its script had to run again inside the transaction and exceeded
	// replanTimeMax. The message then becomes a dead letter.
	attemptsMax = 8

	// The task is paused when more than failuresMax of a script's last failuresWindow messages have
	// failed.
	failuresWindow = 500
	failuresMax    = 450

	// deliveriesMax is the number of consecutive connections that may end before their messages are
	// acknowledged; then the task pauses. A RabbitMQ 4 quorum queue drops a message after 20
	// redeliveries. Resuming the task allows one more connection, so nothing is lost even if an
	// operator resumes it several times and it pauses again.
	deliveriesMax = 8
	// deliveriesUnthrottled is the number of consecutive connections that take full batches. Later
	// ones take one message of each queue at a time, so that an interruption does not use up a
	// delivery of the messages behind it.
	deliveriesUnthrottled = 2
	// throttleQuietPeriod is how long a throttled connection must receive no redelivered message
	// before the reader takes full batches again. One batch without any proves too little, because it
	// may lack the messages of some queues.
	throttleQuietPeriod = time.Second

	// backoffMin and backoffMax bound the exponential backoff after a failure.
	backoffMin = time.Second
	backoffMax = time.Minute
	// catchUpWaitMax limits how long a new owner waits for the previous owner's last writes. The
	// wait needs a limit because those writes never arrive if the previous owner's node was lost.
	catchUpWaitMax = 30 * time.Second
	// peerWritesWaitMax limits how long a new pass waits for disconnected replicas. It adds to the
	// duration of each failover.
	peerWritesWaitMax = 2 * time.Second
	// replicationWaitAllMax limits the wait for the remaining replicas once one other replica has
	// received a batch. The sink waits for them because any of them may become the next owner.
	replicationWaitAllMax = 250 * time.Millisecond
	// ackGracePeriod is how long a canceled pass keeps trying to acknowledge the messages that it
	// has stored.
	ackGracePeriod = time.Second
	// reasonBytesMax limits the error message in the status.
	reasonBytesMax = 1024
)
