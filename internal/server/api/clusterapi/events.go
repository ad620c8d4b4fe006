package clusterapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

const (
	eventsPageSizeDefault = 100
	// statusEventsMax is the maximum number of events included in the cluster status.
	statusEventsMax = 200
)

// eventPage is one page of this node's event log. Last and Saved are the sequence numbers of the
// newest event and of the newest event on disk. Error is the reason why events cannot be saved, if
// any. More is true if further events match the query.
type eventPage struct {
	NodeTag string
	// Started is the server's start time. Event numbers above Saved are reused after a crash, so a
	// client that follows the log needs to detect restarts.
	Started time.Time
	Last    uint64
	Saved   uint64
	Error   *string
	More    bool
	Results []eventlog.Event
}

// getEvents lists this node's event log. It requests one event more than the page holds, to find
// out whether there are more.
func (h *handler) getEvents(r *web.Request) error {
	q, err := readEventQuery(r)
	if err != nil {
		return err
	}
	size := q.Limit
	q.Limit++
	list, status := h.monitor.Events(q)
	page := eventPage{
		NodeTag: h.server.NodeTag(), Started: h.server.StartedAt().UTC(), Last: status.Last, Saved: status.Saved,
		More: len(list) > size, Results: list[:min(size, len(list))],
	}
	if status.Err != nil {
		page.Error = web.NilIfEmpty(status.Err.Error())
	}
	return r.JSON(page)
}

func readEventQuery(r *web.Request) (eventlog.Query, error) {
	size, err1 := r.IntParam("pageSize", eventsPageSizeDefault)
	before, err2 := r.IntParam("before", 0)
	after, err3 := r.IntParam("after", 0)
	q := eventlog.Query{
		After: uint64(after), Before: uint64(before), OldestFirst: r.Params.Get("after") != "", Limit: min(size, eventlog.EventsMax),
		Node: r.Params.Get("node"), Database: r.Params.Get("database"), Text: r.Params.Get("text"),
	}
	if err := cmp.Or(err1, err2, err3); err != nil {
		return q, err
	}
	var err error
	if kinds := r.Params.Get("kind"); kinds != "" {
		for text := range strings.SplitSeq(kinds, ",") {
			kind, err := parseEnum("kind", text, eventlog.Kinds())
			if err != nil {
				return q, err
			}
			if !slices.Contains(q.Kinds, kind) {
				q.Kinds = append(q.Kinds, kind)
			}
		}
	}
	if text := r.Params.Get("severity"); text != "" {
		if q.Severity, err = parseEnum("severity", text, []eventlog.Severity{eventlog.Info, eventlog.Good, eventlog.Warning}); err != nil {
			return q, err
		}
	}
	if text := r.Params.Get("since"); text != "" {
		if q.Since, err = time.Parse(time.RFC3339, text); err != nil {
			return q, &web.InvalidError{What: "parameter since", Value: text, Want: "a time such as 2030-01-01T12:00:00Z"}
		}
	}
	return q, nil
}

// parseEnum returns the element of values that equals text, ignoring case. param names the query
// parameter in errors.
func parseEnum[W ~string](param, text string, values []W) (W, error) {
	names := make([]string, len(values))
	for i, value := range values {
		if names[i] = string(value); strings.EqualFold(text, names[i]) {
			return value, nil
		}
	}
	return "", &web.InvalidError{What: "parameter " + param, Value: text, Want: fmt.Sprint("one of ", strings.Join(names, ", "))}
}
