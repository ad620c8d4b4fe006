package queryapi

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// indexPerformance describes the most recent batches of an index. Durations are in milliseconds.
type indexPerformance struct {
	Name        string
	Lost        uint64 // requested batches that are no longer in the history
	Performance []batchPerformance
}

// batchPerformance holds the statistics of one indexing batch, or of several small batches
// combined. It is the JSON form of index.BatchStats.
//
// ID is the sequence number of these statistics in the index's history, and Batches is the number
// of batches combined. An item is a document, or the counter or time series data that the index
// maps instead. InputCount counts the items passed to the maps, OutputCount the index entries that
// the maps produced, RemovedCount the deleted items whose entries were removed, and ChangedResults
// the reduce results that changed. FailedCount counts both the items whose map failed and the
// groups whose reduce or output document failed. Size is the memory of the buffered index entries
// in bytes. EndedBy is the reason why the batch ended (index.EndReason).
type batchPerformance struct {
	ID                                              uint64 `json:"Id"`
	Batches                                         int
	Started, Completed                              time.Time
	DurationInMs                                    float64
	InputCount, SuccessCount, FailedCount           int64
	OutputCount, RemovedCount, ChangedResults, Size int64
	EndedBy                                         string
	Error                                           *string
	Details                                         stepPerformance
}

// stepPerformance is the duration of a batch or of one of its steps (index.Step). Operations lists
// the steps of a batch, and is empty for a step.
type stepPerformance struct {
	Name         string
	DurationInMs float64
	Operations   []stepPerformance
}

// readIndexPerformance returns up to limit entries of an index's batch history with sequence
// numbers above afterID, oldest first.
func readIndexPerformance(idx index.ListedIndex, afterID uint64, limit int) indexPerformance {
	list, lost := idx.Batches(afterID, limit, nil)
	perf := indexPerformance{Name: idx.Definition().Name, Lost: lost, Performance: []batchPerformance{}}
	for i := range list {
		perf.Performance = append(perf.Performance, newBatchPerformance(afterID+lost+uint64(i)+1, &list[i]))
	}
	return perf
}

func newBatchPerformance(id uint64, s *index.BatchStats) batchPerformance {
	elapsed := web.Milliseconds(s.Ended.Sub(s.Started))
	perf := batchPerformance{
		ID: id, Batches: s.Batches, Started: s.Started.UTC(), Completed: s.Ended.UTC(), DurationInMs: elapsed,
		InputCount: s.Mapped, SuccessCount: s.Mapped - s.Failed, FailedCount: s.Failed + s.FailedGroups,
		OutputCount: s.Entries, RemovedCount: s.Removed, ChangedResults: s.Groups, Size: s.Bytes, EndedBy: s.EndReason.String(),
		Details: stepPerformance{Name: "Indexing", DurationInMs: elapsed, Operations: []stepPerformance{}},
	}
	if s.Err != nil {
		text := s.Err.Error()
		perf.Error = &text
	}
	for step, elapsed := range s.StepDurations {
		if elapsed > 0 {
			perf.Details.Operations = append(perf.Details.Operations, stepPerformance{
				index.Step(step).String(), web.Milliseconds(elapsed), []stepPerformance{},
			})
		}
	}
	return perf
}

// getIndexPerformance returns the statistics of the most recent batches of the requested indexes.
func (h *handler) getIndexPerformance(r *web.Request) error {
	list, err := requestedIndexes(r)
	if err != nil {
		return err
	}
	r.Str(`{"Results":[`)
	for i, idx := range list {
		r.Comma(i)
		if err := r.JSON(readIndexPerformance(idx, 0, index.HistoryMax)); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// getLiveIndexPerformance streams batch statistics over a WebSocket: first the existing history,
// then each new batch. It includes indexes that are created later.
func (h *handler) getLiveIndexPerformance(r *web.Request) error {
	names := slices.DeleteFunc(r.Params.All("name"), func(name string) bool { return name == "" })
	lastSent := map[*index.Index]uint64{}
	return h.env.ServeFeed(r, &web.Feed{Done: r.DB.Closing(), CloseReason: web.DatabaseClosing, Poll: func(send web.SendFunc) error {
		// lastSent holds, for each index, the sequence number of the last batch that was sent. The
		// map is rebuilt on each poll, to drop deleted indexes.
		nextLastSent := make(map[*index.Index]uint64, len(lastSent))
		updates := []indexPerformance{}
		for _, idx := range r.DB.Indexes().All() {
			if len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, idx.Definition().Name) }) {
				continue
			}
			p := readIndexPerformance(idx, lastSent[idx.Index], index.HistoryMax)
			nextLastSent[idx.Index] = lastSent[idx.Index] + p.Lost + uint64(len(p.Performance))
			if len(p.Performance) > 0 {
				updates = append(updates, p)
			}
		}
		lastSent = nextLastSent
		if len(updates) == 0 {
			return nil
		}
		text, err := json.Marshal(struct{ Results []indexPerformance }{updates})
		if err != nil {
			return err
		}
		return send(text)
	}})
}
