// Package queuesink consumes messages from a broker and turns them into documents with scripts.
//
// Start at Run (run.go), which the sink's task calls on the node that owns it. One call of Run is a
// pass (see package job). A Definition (definition.go) has scripts, each of which reads its queues
// through a consume.Consumer. writer.go runs the scripts for a batch of messages on snapshots,
// which yields a plan for each message: the writes that its script would make. commit.go is the
// database command that applies these plans. A message that fails is stored in full as a dead
// letter (dead_letter.go, dead_letter_retry.go). Try runs a script without writing. See
// docs/internals/adr/0100-message-brokers.md.
//
// So that no message is applied twice, the same transaction writes checkpoints (checkpoints.go),
// which are documents of two kinds. One kind holds the offsets of a Kafka topic. The other kind, a
// receipt, records that a message with a certain ID was stored; it is unrelated to the receipts of
// retried client writes.
//
// A broker may drop a message that it has delivered too often. A reader (reader.go) therefore keeps
// its batch while writes fail. If consecutive connections end before their messages are
// acknowledged, it first takes one message at a time, and after deliveriesMax it pauses the task.
//
// Run starts one goroutine per script, one that retries dead letters, and one that removes expired
// receipts (expire.go). All of them exit before Run returns. The only lock is statusTracker.mu.
package queuesink
