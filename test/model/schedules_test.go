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

// Documents that expire, and such as are refreshed. The clock of those who look after that is the author's: it goes on with each act, while the database's stands still, or leases would end.

// scheduleKeys are what documents call the schedules.
var scheduleKeys = map[docstore.Schedule]string{docstore.Expiration: "@expires", docstore.Refresh: "@refresh"}

// wait lets time pass.
func (a *author) wait() {
	a.now = a.now.Add(time.Duration(pick(a, 0, 0, 1, 20, 150)) * time.Second)
}

// date draws a member of the metadata that names a time, or nothing.
func (a *author) date(on docstore.Schedule) string {
	if a.IntN(4) > 0 {
		return ""
	}
	at := a.now.Add(time.Duration(a.IntN(300)-20) * time.Second)
	return dateMember(on, at.Format(time.RFC3339))
}

func dateMember(on docstore.Schedule, at string) string {
	return fmt.Sprintf(`,%q:%q`, scheduleKeys[on], at)
}

// dateOf returns the time that a document names as it names it; empty: none.
func dateOf(text string, on docstore.Schedule) string {
	_, rest, _ := strings.Cut(text, dateMember(on, "")[:len(scheduleKeys[on])+5])
	at, _, _ := strings.Cut(rest, `"`)
	return at
}

// meet is a part of a pass of a keeper, or all of it.
func (a *author) meet() act {
	cmd := &database.MeetSchedule{On: pick(a, docstore.Expiration, docstore.Refresh), Now: a.now, Most: pick(a, 1, 2, 256)}
	return act{what: fmt.Sprintf("meet %s at %s, at most %d", scheduleKeys[cmd.On], cmd.Now, cmd.Most), cmd: cmd, apply: func(e *estate) error {
		if n := e.meet(cmd.On, cmd.Now, cmd.Most); n != cmd.Done {
			return fmt.Errorf("it was done for %d documents, not %d", cmd.Done, n)
		}
		return nil
	}}
}

// meet does what is due, the longest overdue first, and returns for how many documents.
func (e *estate) meet(on docstore.Schedule, now time.Time, most int) int {
	var due []string
	for _, key := range sorted(e.documents) {
		if at := dateOf(e.documents[key].text, on); at != "" && at <= now.Format(time.RFC3339) {
			due = append(due, key)
		}
	}
	slices.SortStableFunc(due, func(a, b string) int {
		return cmp.Compare(dateOf(e.documents[a].text, on), dateOf(e.documents[b].text, on))
	})
	due = due[:min(len(due), most)]
	for _, key := range due {
		d := e.documents[key]
		if on == docstore.Expiration {
			e.delete(key)
		} else {
			e.put(d.id, d.collection, strings.Replace(d.text, dateMember(on, dateOf(d.text, on)), "", 1), false)
		}
	}
	return len(due)
}

// pass has keepers do all that is due: once, whatever was done before.
func (l *landlord) pass() {
	l.t.Helper()
	l.acts = append(l.acts, fmt.Sprint("pass at ", l.author.now))
	l.want = l.want.clone()
	for _, on := range []docstore.Schedule{docstore.Refresh, docstore.Expiration} {
		want := int64(l.want.meet(on, l.author.now, len(l.want.documents)))
		got, err := expiry.Apply(context.Background(), l.db, on, l.author.now, 0)
		l.must("meet a schedule", err)
		if got != want {
			l.must("meet a schedule", fmt.Errorf("%s was met for %d documents, want %d", scheduleKeys[on], got, want))
		}
	}
	l.rollUpAll()
}
