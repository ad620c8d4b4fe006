package antientropy

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// A Summary is the outcome of a verification without the IDs, which may be confidential.
type Summary struct {
	EndedAt   time.Time
	Nodes     []string // whose replicas were compared
	Documents int64    // on the first of them
	// These fields count the differences with each Status.
	Different, Repaired, Changing int64
}

// A Report is the result of Verify.
type Report struct {
	Summary
	Differences []Difference // at most DifferencesMax
}

// Status says what is known about a Difference.
type Status string

// The values of Status.
const (
	Different Status = "Different" // replication does not remove it
	Repaired  Status = "Repaired"
	Changing  Status = "Changing" // writes never paused for long enough to tell; such IDs are only counted
)

// A Difference is a part of a bundle in which replicas differ.
type Difference struct {
	ID       string `json:"Id"` // in lower case
	Part     bundle.Part
	Status   Status
	Replicas map[string]string // a description of what each node had
	Note     string            `json:",omitempty"` // what a repair has chosen, or why it has failed
}

func (r *Report) add(part bundle.Part, s *suspect, status Status) {
	switch status {
	case Different:
		r.Different++
	case Repaired:
		r.Repaired++
	case Changing:
		r.Changing++
		return
	}
	if len(r.Differences) == DifferencesMax {
		return
	}
	difference := Difference{ID: s.id, Part: part, Status: status, Replicas: map[string]string{}, Note: s.note}
	for i, d := range s.digests {
		difference.Replicas[r.Nodes[i]] = describe(part, d)
	}
	r.Differences = append(r.Differences, difference)
}

func describe(part bundle.Part, d bundle.Digest) string {
	hash := fmt.Sprintf("hash %08x", uint32(d.Hash))
	switch {
	case d.InConflict:
		return "in conflict, " + hash
	case d.Hash == 0 && d.ChangeVector != "":
		return "deleted at " + d.ChangeVector
	case d.Hash == 0:
		return "missing"
	case part == bundle.DocumentPart:
		return fmt.Sprintf("%s, attachments %d, at %s", hash, d.Count, d.ChangeVector)
	}
	return fmt.Sprintf("%s, count %d", hash, d.Count)
}
