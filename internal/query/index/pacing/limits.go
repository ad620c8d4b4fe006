package pacing

import "time"

const (
	// targetMemoryShare is the share of a transaction's memory that a batch aims to use at most.
	targetMemoryShare = 0.75

	// A disk counts as slow after slowCommitsMin consecutive commits of at least slowCommitTime, so
	// that a single stall of an SSD delays no index. A batch of more than slowItemsMax items does
	// not count, because its commit can take that long on any disk.
	slowCommitTime = 10 * time.Millisecond
	slowCommitsMin = 4
	slowItemsMax   = 512
	// slowDelayFactor limits an index to about a twentieth of a slow disk's time. slowDelayMax
	// limits the staleness that this adds.
	slowDelayFactor = 20
	slowDelayMax    = time.Second

	// Writes count as sustained after sustainedCommitsMin commits and sustainedTimeMin, during which
	// they were at most sustainedIntervalMax apart. Shorter bursts are indexed immediately.
	sustainedIntervalMax = 50 * time.Millisecond
	sustainedCommitsMin  = 16
	sustainedTimeMin     = 100 * time.Millisecond
	// Under sustained writes, an index waits delayPerIndex for each index of the database,
	// and at most sustainedDelayMax. A query shortens the wait to delayPerIndex.
	delayPerIndex     = 10 * time.Millisecond
	sustainedDelayMax = 500 * time.Millisecond
	// turnWaitMax limits the further delay of a postponed batch, because another one may be slow.
	turnWaitMax = time.Second
	// recentQueryTime is how long a query keeps the delay short, so that regular queries never wait
	// for a postponed batch.
	recentQueryTime = time.Second

	// LargeBatchItems is the number of items from which a batch needs a slot of the Budget.
	LargeBatchItems = 2048
	// LargeBatchBytes is the size of its entries from which it does.
	LargeBatchBytes = 1 << 20
	// minorShareDivisor gives the part of the Budget that the other indexes may retain while one
	// index exceeds it.
	minorShareDivisor = 4
	// uncountedBytes is the data of each Use that needs no reservation, so that a small batch takes
	// no lock. It is also the step in which a Meter grows.
	uncountedBytes = 128 << 10
	// entriesDivisor gives the limit on the entries of one item, as a part of an account's limit.
	// Writing them takes that many copies: those of Entries and of Pages.
	entriesDivisor = 5
	// slotsMin keeps one slow map from delaying all other builds on a single core.
	slotsMin = 2
)
