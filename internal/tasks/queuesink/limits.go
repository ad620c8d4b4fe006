package queuesink

import "time"

const (
	// ScriptsMax bounds the scripts of a sink, each of which has a connection.
	ScriptsMax = 16
	// QueuesMax bounds the queues of a script.
	QueuesMax = 64
	// nameBytesMax bounds the name of a script or a queue.
	nameBytesMax = 255

	// MessageBytesMax bounds a message, as what a script can pass to put() is bounded. A larger one pauses the task, because a dead letter would have to hold it.
	MessageBytesMax = 16 << 20
	// inputBytesMax bounds the part of its message that a dead letter shows.
	inputBytesMax = 8 << 10

	// WindowDefault is for how long the ID of a message is remembered.
	WindowDefault = 24 * time.Hour
	// WindowMax is the most that a definition may ask for. Each ID is a small document.
	WindowMax = 30 * 24 * time.Hour
	// expireEvery is the time between two removals of old IDs. The first waits as long, so that a sink that was off gets its unacknowledged messages first.
	expireEvery = time.Minute
	// expireMax bounds the IDs that one transaction removes, and expireLookMax those that one snapshot is held for.
	expireMax     = 512
	expireLookMax = 8192

	// transactionBytesMax and planTimeMax end a transaction before the end of its batch.
	transactionBytesMax = 16 << 20
	planTimeMax         = time.Second
	// urgentTimeMax bounds the scripts that run again in the writer, while all others wait.
	urgentTimeMax = 50 * time.Millisecond
	// scriptTimeMax bounds one script ahead of the writer, whatever the settings allow.
	scriptTimeMax = 30 * time.Second
	// attemptsMax is how often a message is planned in vain before it becomes a dead letter.
	attemptsMax = 8

	// failuresWindow and failuresMax pause a task: more than so many of the last so many messages of a script have failed.
	failuresWindow = 500
	failuresMax    = 450

	// deliveriesMax is how many connections in a row may end before their messages are acknowledged;
	// then the task pauses. A quorum queue of RabbitMQ 4 drops a message after 20 redeliveries, so an
	// operator can resume once in vain without losing any.
	deliveriesMax = 8

	// backoffMin and backoffMax bound the pause after a failure, which doubles.
	backoffMin = time.Second
	backoffMax = time.Minute
	// catchUpMax bounds how long a new owner waits for the last writes of the one before, which may be lost with it.
	catchUpMax = 30 * time.Second
	// hearOthersMax bounds how long a pass waits for replicas that are not connected. It adds to each failover.
	hearOthersMax = 2 * time.Second
	// copiesWaitMax bounds the wait for the further replicas once one has a batch. Any of them may be the next owner.
	copiesWaitMax = 250 * time.Millisecond
	// farewellMax bounds how long a pass that is told to end still tries to acknowledge what it has stored.
	farewellMax = time.Second
	// reasonBytesMax bounds the error in the status.
	reasonBytesMax = 1024
)
