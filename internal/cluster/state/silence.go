package state

import (
	"fmt"
	"slices"
	"time"
)

const (
	// SilencesMax limits the dismissed and postponed alerts, which are part of every snapshot.
	SilencesMax = 1024
	// alertIDBytesMax leaves ample space for the name of an alert and a hash.
	alertIDBytesMax = 128
)

// Silence records that an operator has dismissed or postponed an alert.
type Silence struct {
	AlertID  string
	Database string `json:",omitempty"` // the database that the alert is about, if any
	// DismissedAt dismisses the occurrence of the alert that began at or before this time.
	DismissedAt    time.Time `json:",omitzero"`
	Forever        bool      `json:",omitempty"` // dismisses all occurrences
	PostponedUntil time.Time `json:",omitzero"`
}

// Silences returns the silences, oldest first. Some may no longer have any effect. The caller must
// not modify the result.
func (s *State) Silences() []Silence { return s.silences }

// SilenceAlert replaces the silence of an alert, or removes it if the command neither dismisses nor
// postpones. At SilencesMax, it evicts the oldest dismissal of a single occurrence, which has most
// likely ended. Errors: *InvalidCommandError.
type SilenceAlert struct{ Silence }

// Type returns the command's name in the log.
func (SilenceAlert) Type() string { return "SilenceAlert" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (SilenceAlert) ClusterVersion() int { return DurabilityVersion }

func (s *State) silenceAlert(e Entry, cmd SilenceAlert) (*State, []Outcome, error) {
	if err := cmd.check(); err != nil {
		return nil, nil, err
	}
	isObsolete := func(x Silence) bool {
		if _, ok := s.Database(x.Database); !ok && x.Database != "" {
			return true
		}
		return !x.Forever && x.DismissedAt.IsZero() && !x.PostponedUntil.After(e.At)
	}
	list := slices.DeleteFunc(slices.Clone(s.silences), func(x Silence) bool {
		return x.AlertID == cmd.AlertID || isObsolete(x)
	})
	if !isObsolete(cmd.Silence) {
		list = append(list, cmd.Silence)
	}
	if len(list) > SilencesMax {
		i := slices.IndexFunc(list[:SilencesMax], func(x Silence) bool { return !x.Forever && x.PostponedUntil.IsZero() })
		if i < 0 {
			reason := fmt.Sprintf("cannot be added: %d alerts are already postponed or dismissed forever", SilencesMax)
			return nil, nil, &InvalidCommandError{Field: "AlertID", Reason: reason}
		}
		list = slices.Delete(list, i, i+1)
	}
	next := *s
	next.silences = list
	return &next, nil, nil
}

func (s Silence) check() error {
	switch {
	case s.AlertID == "" || len(s.AlertID) > alertIDBytesMax:
		return &InvalidCommandError{Field: "AlertID", Reason: fmt.Sprintf("must have 1 to %d bytes", alertIDBytesMax)}
	case !IsEncodableTime(s.DismissedAt):
		return &InvalidCommandError{Field: "DismissedAt", Reason: "is out of range"}
	case !IsEncodableTime(s.PostponedUntil):
		return &InvalidCommandError{Field: "PostponedUntil", Reason: "is out of range"}
	}
	return nil
}

func (stored *storedState) checkSilences() error {
	for _, s := range stored.Silences {
		if err := s.check(); err != nil {
			return err
		}
	}
	return nil
}
