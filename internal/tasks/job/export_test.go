package job

// NewWithTable is like New, but takes a custom jobs table.
var NewWithTable = newSet

// DeadLetterCleanup exports the job for tests.
var DeadLetterCleanup = deadLetterCleanup
