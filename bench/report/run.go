package report

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/rookerydb/rookery/bench/workload"
)

// RoundsMin is the fewest rounds whose median may be published.
const RoundsMin = 3

// Run holds the raw results of one run of one commit on one machine.
type Run struct {
	Commit       string            `json:"commit"`
	Date         string            `json:"date"` // in UTC, such as "2026-01-31"
	Machine      string            `json:"machine"`
	GoVersion    string            `json:"goVersion"`
	PeerVersions map[string]string `json:"peerVersions"` // by subject name
	Rounds       int               `json:"rounds"`
	QueryOrders  int               `json:"queryOrders"`
	// BackgroundLoad is the highest fraction of the CPU that other processes used during one round
	// of one subject.
	BackgroundLoad float64           `json:"backgroundLoad"`
	Results        []workload.Result `json:"results"` // with every round, and with Kind set
}

// Load reads the run that is stored in the repository at root.
func Load(root string) (*Run, error) {
	text, err := os.ReadFile(filepath.Join(root, ResultsFile))
	if err != nil {
		return nil, err
	}
	run := &Run{}
	if err := json.Unmarshal(text, run); err != nil {
		return nil, fmt.Errorf("read %s: %w", ResultsFile, err)
	}
	return run, nil
}

// rounds returns the values of a workload on a subject, or nil if the run has none.
func (r *Run) rounds(kind, name, subject string) []float64 {
	for _, result := range r.Results {
		if result.Kind == kind && result.Name == name && result.Subject == subject {
			return result.Rounds
		}
	}
	return nil
}

// checkComplete returns an error unless every row has a positive rate for each subject and round.
func (r *Run) checkComplete() error {
	var errs []error
	for _, section := range Sections() {
		for _, peer := range section.Peers {
			if r.PeerVersions[peer] == "" {
				return fmt.Errorf("the run has no version of %s", peer)
			}
		}
		for _, row := range section.Rows {
			for _, subject := range section.Subjects() {
				rounds := r.rounds(section.Kind, row.Workload, subject)
				if len(rounds) == 0 || len(rounds) != r.Rounds || slices.Min(rounds) <= 0 {
					errs = append(errs, fmt.Errorf("%s %s on %s has the results %v instead of %d positive rates",
						section.Kind, row.Workload, subject, rounds, r.Rounds))
				}
			}
		}
	}
	return errors.Join(errs...)
}
