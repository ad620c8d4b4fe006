package memory

import "strconv"

// A Profile holds the sizes of caches and the limits, in bytes, that suit a given amount of memory.
// The first five fields set the fields of the same names in storage.Options. Like BatchBytesMax,
// they apply to each database separately. The indexes of a database share a second FlushAboveBytes.
type Profile struct {
	FlushAboveBytes    int64 // dirty pages that accumulate before a flush to the data file
	MaxUnflushedBytes  int64 // limit for all page versions in memory
	PoolBytesMax       int64 // free page buffers retained for later transactions
	TxPageBytesMax     int64 // pages that one transaction may pin in memory if the data file is not mapped
	RenewSnapshotBytes int64 // data that a long read consumes before it moves to a new snapshot
	BatchBytesMax      int64 // documents that one group commit writes
	LowBytes           int64 // memory is low if less than this is available
}

// NewProfile returns the profile for a memory limit. A limit of 0 selects the profile of a machine
// with 64 GiB. A 32-bit program gets at most the sizes for just under 1 GiB, because its address
// space is the tighter constraint; only LowBytes still follows the real limit.
func NewProfile(limitBytes int64) Profile { return newProfile(limitBytes, strconv.IntSize) }

func newProfile(limitBytes int64, wordBits int) Profile {
	if limitBytes <= 0 {
		limitBytes = 64 << 30
	}
	low := min(limitBytes/10, lowBytesMax)
	if wordBits == 32 {
		limitBytes = min(limitBytes, 1<<30-1)
	}
	return Profile{
		FlushAboveBytes:    flushAboveBytes(limitBytes),
		MaxUnflushedBytes:  clamp(limitBytes/8, 32<<20, 1<<30),
		PoolBytesMax:       clamp(limitBytes/64, 2<<20, 64<<20),
		TxPageBytesMax:     clamp(limitBytes/16, 16<<20, 256<<20),
		RenewSnapshotBytes: renewSnapshotBytes(limitBytes),
		BatchBytesMax:      clamp(limitBytes/64, 2<<20, 16<<20),
		LowBytes:           low,
	}
}

// flushAboveBytes returns Profile.FlushAboveBytes: 1/32 of a limit of up to 2 GiB, 64 MiB between 2
// and 4 GiB, and 1/64 of a larger limit, but at least 4 MiB and at most 256 MiB. The more changes
// accumulate before a flush, the less often a hot page is written. The sizes leave enough memory
// for four databases under load at the same time.
func flushAboveBytes(limitBytes int64) int64 {
	return max(clamp(limitBytes/32, 4<<20, 64<<20), clamp(limitBytes/64, 0, 256<<20))
}

// renewSnapshotBytes returns Profile.RenewSnapshotBytes, which starts at 16 MiB and doubles as the
// memory limit passes 1, 4, 16 and 64 GiB.
func renewSnapshotBytes(limitBytes int64) int64 {
	switch {
	case limitBytes < 1<<30:
		return 16 << 20
	case limitBytes <= 4<<30:
		return 32 << 20
	case limitBytes <= 16<<30:
		return 64 << 20
	case limitBytes <= 64<<30:
		return 128 << 20
	}
	return 256 << 20
}

// clamp returns n limited to the range from low to high.
func clamp(n, low, high int64) int64 { return min(max(n, low), high) }
