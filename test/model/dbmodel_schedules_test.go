package model_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

// This file models expiration and refresh, the two kinds of docstore.Schedule: each acts on a
// document at a time that its metadata gives. They use the generator's clock, which advances with
// each action. The database's own clock barely moves, so that the leases of snapshots do not
// expire.

// scheduleKeys holds the metadata property of each schedule.
var scheduleKeys = map[docstore.Schedule]string{docstore.Expiration: "@expires", docstore.Refresh: "@refresh"}

// advanceClock moves the generator's clock forward.
func (g *generator) advanceClock() {
	g.now = g.now.Add(time.Duration(pick(g, 0, 0, 1, 20, 150)) * time.Second)
}

// scheduleProperty draws, one time in four, the metadata property of a schedule, with a time
// between 20 s in the past and 280 s in the future. Otherwise it returns "".
func (g *generator) scheduleProperty(schedule docstore.Schedule) string {
	if g.IntN(4) > 0 {
		return ""
	}
	at := g.now.Add(time.Duration(g.IntN(300)-20) * time.Second)
	return dateProperty(schedule, at.Format(time.RFC3339))
}

// dateProperty returns the JSON property that sets the time of a schedule, with a leading comma.
func dateProperty(schedule docstore.Schedule, at string) string {
	return fmt.Sprintf(`,%q:%q`, scheduleKeys[schedule], at)
}

// scheduledTime returns the text of a document's time for a schedule, or "" if it has none. It
// searches for the start of the property, up to the quote that opens the value: the key and 5
// characters of punctuation.
func scheduledTime(text string, schedule docstore.Schedule) string {
	_, rest, _ := strings.Cut(text, dateProperty(schedule, "")[:len(scheduleKeys[schedule])+5])
	at, _, _ := strings.Cut(rest, `"`)
	return at
}

// applySchedule draws one batch of an expiration or refresh job.
func (g *generator) applySchedule() action {
	cmd := &database.ApplySchedule{Schedule: pick(g, docstore.Expiration, docstore.Refresh), Now: g.now, Limit: pick(g, 1, 2, 256)}
	return action{description: fmt.Sprintf("apply %s at %s, at most %d", scheduleKeys[cmd.Schedule], cmd.Now, cmd.Limit), cmd: cmd, apply: func(m *dbModel) error {
		if n := m.applySchedule(cmd.Schedule, cmd.Now, cmd.Limit); n != cmd.Processed {
			return fmt.Errorf("ApplySchedule processed %d documents, want %d", cmd.Processed, n)
		}
		return nil
	}}
}

// applySchedule processes up to limit due documents, the longest overdue first, and returns their
// number.
func (m *dbModel) applySchedule(schedule docstore.Schedule, now time.Time, limit int) int {
	var due []string
	for _, key := range sortedKeys(m.documents) {
		if at := scheduledTime(m.documents[key].text, schedule); at != "" && at <= now.Format(time.RFC3339) {
			due = append(due, key)
		}
	}
	slices.SortStableFunc(due, func(a, b string) int {
		return cmp.Compare(scheduledTime(m.documents[a].text, schedule), scheduledTime(m.documents[b].text, schedule))
	})
	due = due[:min(len(due), limit)]
	for _, key := range due {
		d := m.documents[key]
		if schedule == docstore.Expiration {
			m.delete(key)
		} else {
			m.put(d.id, d.collection, strings.Replace(d.text, dateProperty(schedule, scheduledTime(d.text, schedule)), "", 1), false)
		}
	}
	return len(due)
}

// runBackgroundJobs does all due expiration, refresh and rollup work, in the model and in the
// database. The jobs must process each due document exactly once, even after earlier actions or a
// power cut have left their work partly done.
func (h *harness) runBackgroundJobs() {
	h.t.Helper()
	h.actionLog = append(h.actionLog, fmt.Sprint("background jobs at ", h.gen.now))
	h.model = h.model.clone()
	for _, schedule := range []docstore.Schedule{docstore.Refresh, docstore.Expiration} {
		want := int64(h.model.applySchedule(schedule, h.gen.now, len(h.model.documents)))
		got, err := expiry.Apply(context.Background(), h.db, schedule, h.gen.now, 0)
		h.must("apply a schedule", err)
		if got != want {
			h.must("apply a schedule", fmt.Errorf("%s was applied to %d documents, want %d", scheduleKeys[schedule], got, want))
		}
	}
	h.rollUpAll()
}
