package job

import (
	"time"
)

const (
	// saveInterval is the minimum time between two automatic saves of a task's progress. That much
	// work is repeated if the owner is lost.
	saveInterval = 5 * time.Second
	// saveGrace delays the automatic save of a subscription's progress, because an explicit Save
	// usually follows.
	saveGrace = 200 * time.Millisecond
	// restartPauseMin is the first pause after the pass of a LongPass plan has failed.
	restartPauseMin = 250 * time.Millisecond
	// RestartPauseMax is the longest pause before the failed pass of a LongPass plan starts again.
	RestartPauseMax = 30 * time.Second
	// entryBytesMax is the size at which a Raft entry of claims or saves is full. Further items go
	// into the next entry.
	entryBytesMax = 512 << 10
	// listedTasksMax limits the task names in the message of taskNotFound.
	listedTasksMax = 10
	// handOverTimeouts is the number of election timeouts that a new owner waits for a live holder
	// to release a task. After that it claims the task anyway, and only the term fences the old
	// holder.
	handOverTimeouts = 10
	// proposeTimeouts is the number of election timeouts after which a claim or a save is retried.
	proposeTimeouts = 10
	// promptRefreshSleepMin is the minimum time between two checks for due documents while the
	// refresh job is in prompt mode (see refresh.go). It limits both the cost in a busy database
	// and how late a document is refreshed.
	promptRefreshSleepMin = 25 * time.Millisecond
	// promptRefreshSleepMax is the maximum time between two checks, in case the clock is changed.
	// promptRefreshRetryDelay is the pause after a failure.
	promptRefreshSleepMax   = 10 * time.Second
	promptRefreshRetryDelay = 5 * time.Second
	// lagItemsMax limits the items counted for a task's lag, which takes a few milliseconds.
	lagItemsMax = 10_000
	// errorBytesMax limits the error message in the saved progress.
	errorBytesMax = 1024
)
