// Package queuesink consumes messages from a broker and turns them into documents with scripts.
//
// Start at Run (run.go), which is the pass of a sink's task. A Definition (definition.go) has
// scripts, each of which reads its queues through a consume.Consumer. writer.go runs the scripts
// for a batch and plans their writes. commit.go is the database command that applies them, together
// with the offsets and message IDs (checkpoints.go). A message that fails is stored in full as a
// dead letter (dead_letter.go, retry.go). Try runs a script without writing. See
// docs/adr/0100-message-brokers.md.
//
// A broker may drop a message that it has delivered too often. A reader (reader.go) therefore keeps
// its batch while writes fail, and pauses the task after deliveriesMax consecutive connections have
// ended before their messages were acknowledged.
//
// Run starts one goroutine per script, one for retries, and one that removes old message IDs
// (expire.go). All of them exit before Run returns. The only lock is statusTracker.mu.
package queuesink
