package compression

import (
	"cmp"
	"slices"
)

// Stats describes the service's activity since Open, and the state of each name.
type Stats struct {
	// committed values that are neither too short nor too long to be compressed with a dictionary
	Values                uint64
	RawBytes, StoredBytes uint64 // their total size before and after compression
	Trainings             uint64
	NoGain, Postponed     uint64 // trainings that gave no gain; trainings that failed or found the registry full
	Names                 []NameStats
}

// NameStats describes the state of one name.
type NameStats struct {
	Name          string
	Dictionary    uint32  // dictionary for new values, or 0 for none
	Ratio         float64 // moving average of raw size divided by stored size
	ExpectedRatio float64 // the ratio that the dictionary is expected to maintain
	Values        uint64  // values written since the dictionary became current
	// whether samples are being collected to train a new dictionary
	Collecting bool
}

// counters holds the running totals behind Stats.
type counters struct {
	values, rawBytes, storedBytes, trainings, noGain, postponed uint64
}

// Stats returns the service's statistics, with the names sorted.
func (s *Service) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.counts
	stats := Stats{
		Values: c.values, RawBytes: c.rawBytes, StoredBytes: c.storedBytes,
		Trainings: c.trainings, NoGain: c.noGain, Postponed: c.postponed,
	}
	for name, m := range s.monitors {
		stats.Names = append(stats.Names, NameStats{
			Name: name, Dictionary: m.dictionaryID, Ratio: m.ratio(), ExpectedRatio: m.expectedRatio, Values: m.values, Collecting: m.collecting,
		})
	}
	slices.SortFunc(stats.Names, func(a, b NameStats) int { return cmp.Compare(a.Name, b.Name) })
	return stats
}
