// Package queuesink turns the messages of a broker into documents, by script.
//
// Start at Run (run.go), the pass of a sink's task. A Definition (definition.go) has scripts, and each reads its queues through a consume.Consumer. writer.go plans what the scripts do with
// a batch, and commit.go is the command that writes it, together with the offsets and the IDs of the messages (books.go). A message that fails becomes a dead letter, which holds all of
// it (letter.go, retry.go). Try runs a script without writing. See docs/adr/0100-message-brokers.md.
//
// A broker may drop a message that it has delivered too often. A reader (reader.go) therefore keeps its
// batch while writes fail, and pauses the task after deliveriesMax connections that ended too early.
//
// Run has a goroutine for each script, one for retries, and one that removes old IDs (expire.go). They end before it returns. The one lock is that of the status (status.go).
package queuesink
