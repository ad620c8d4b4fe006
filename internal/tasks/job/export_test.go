package job

// NewOf is New with another table.
var NewOf = newSet

// DeadLetterCleanup is that row of the table.
var DeadLetterCleanup = deadLetterCleanup
