package notification

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

// Report returns the alerts of this node for its health report, the most severe first. The caller
// must not modify the result.
func (s *Service) Report() []gossip.Alert { return *s.report.Load() }

// toReport converts alerts to their form in a health report.
func toReport(alerts []alert.Alert) []gossip.Alert {
	var list []gossip.Alert
	for _, a := range alerts {
		reported := gossip.Alert{
			Name: string(a.Name), Severity: string(a.Severity), Database: a.Database, Subject: a.Subject,
			Since: a.Since, Text: a.Text, Optional: a.Severity == alert.Hint,
		}
		for _, e := range a.Examples {
			reported.Examples = append(reported.Examples, gossip.Example(e))
		}
		list = append(list, reported)
	}
	return list
}

// fromReport is the inverse of toReport for one alert of the node with the given tag.
func fromReport(tag string, reported gossip.Alert) alert.Alert {
	a := alert.New(tag, alert.Finding{
		Name: alert.Name(reported.Name), Severity: alert.Severity(reported.Severity),
		Database: reported.Database, Subject: reported.Subject, Since: reported.Since, Text: reported.Text,
	})
	for _, e := range reported.Examples {
		a.Examples = append(a.Examples, alert.Example(e))
	}
	return a
}

// List returns the alerts of all nodes that this node hears from. It never blocks.
func (s *Service) List() alert.List { return s.ListDatabase("") }

// ListDatabase is like List, but returns only the alerts about a database, unless its name is empty.
func (s *Service) ListDatabase(database string) alert.List {
	var list alert.List
	now := s.opts.Now()
	all := slices.Clone(*s.active.Load())
	for _, peer := range s.opts.Cluster.PeerStatuses() {
		if peer.Tag == s.opts.Cluster.Tag() || now.Sub(peer.At) > reportAgeMax {
			continue
		}
		reported, omitted := gossip.DecodeAlerts(peer.Payload)
		list.Omitted += omitted
		for _, a := range reported {
			all = append(all, fromReport(peer.Tag, a))
		}
	}
	all = slices.DeleteFunc(all, func(a alert.Alert) bool { return !inScope(database, a.Database) })
	list.Results = alert.Merge(all)
	nameMissingReplicas(list.Results, s.opts.Cluster.State())
	applySilences(list.Results, s.opts.Cluster.State().Silences(), now)
	return list
}

// nameMissingReplicas sets the node of each ReplicaMissing alert to the first one whose replica is not
// a member, if there is one. The metrics behind the alert only count the members.
func nameMissingReplicas(alerts []alert.Alert, st *state.State) {
	for i, a := range alerts {
		d, ok := st.Database(a.Database)
		if a.Name != alert.ReplicaMissing || !ok {
			continue
		}
		if missing := slices.Concat(d.Topology.Rehabs, d.Topology.Promotables); len(missing) > 0 {
			alerts[i].Node = missing[0]
		}
	}
}

// inScope reports whether a request about scope, a database or "" for the cluster, covers database.
func inScope(scope, database string) bool {
	return scope == "" || state.Key(scope) == state.Key(database)
}

func applySilences(alerts []alert.Alert, silences []state.Silence, now time.Time) {
	byID := make(map[string]*alert.Alert, len(alerts))
	for i := range alerts {
		byID[alerts[i].ID] = &alerts[i]
	}
	for _, silence := range silences {
		a := byID[silence.AlertID]
		if a == nil {
			continue
		}
		a.Dismissed = silence.Forever || !a.Since.After(silence.DismissedAt)
		if silence.PostponedUntil.After(now) {
			a.PostponedUntil = &silence.PostponedUntil
		}
	}
}

// Target selects the alert to dismiss or postpone.
type Target struct {
	AlertID   string
	Database  string // if it is not empty, the alert must be about this database
	RequestID string // makes a retry harmless; may be empty
}

// Dismiss silences an alert on all nodes until it clears, or forever. It returns an error of kind
// fault.NotFound if the alert is not raised.
func (s *Service) Dismiss(ctx context.Context, t Target, forever bool) error {
	a, err := s.find(t)
	if err != nil {
		return err
	}
	at := s.opts.Now().UTC()
	if a.Since.After(at) { // the clock of the reporting node is ahead
		at = a.Since
	}
	return s.propose(ctx, t, state.Silence{AlertID: a.ID, Database: a.Database, DismissedAt: at, Forever: forever})
}

// Postpone silences an alert on all nodes for d, even if it clears and returns meanwhile. It returns
// an error of kind fault.NotFound if the alert is not raised. A duration of 0 ends a dismissal or
// postponement, also of an alert that has cleared.
func (s *Service) Postpone(ctx context.Context, t Target, d time.Duration) error {
	isTarget := func(x state.Silence) bool { return x.AlertID == t.AlertID && inScope(t.Database, x.Database) }
	if d == 0 && slices.ContainsFunc(s.opts.Cluster.State().Silences(), isTarget) {
		return s.propose(ctx, t, state.Silence{AlertID: t.AlertID})
	}
	a, err := s.find(t)
	if err != nil {
		return err
	}
	silence := state.Silence{AlertID: a.ID, Database: a.Database}
	if d > 0 {
		silence.PostponedUntil = s.opts.Now().Add(d).UTC()
	}
	return s.propose(ctx, t, silence)
}

func (s *Service) find(t Target) (alert.Alert, error) {
	for _, a := range s.ListDatabase(t.Database).Results {
		if a.ID == t.AlertID {
			return a, nil
		}
	}
	return alert.Alert{}, fault.Errorf(fault.NotFound, "no alert with the ID %.100q is raised: 'rookery alert list' shows the IDs", t.AlertID)
}

func (s *Service) propose(ctx context.Context, t Target, silence state.Silence) error {
	_, err := s.opts.Node.Propose(ctx, t.RequestID, state.SilenceAlert{Silence: silence})
	return err
}
