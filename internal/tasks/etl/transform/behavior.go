package transform

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// The kinds of behavior functions. A script declares such a function, and the task calls it to
// decide whether to send a delete, a counter or a time series.
const (
	ofDeletes  = "deleteDocuments"
	ofCounters = "loadCounters"
	ofSeries   = "loadTimeSeries"
)

var behaviorName = regexp.MustCompile(`^(` + ofDeletes + `|` + ofCounters + `|` + ofSeries + `)(?:Of(.+))?Behavior$`)

// behavior is a behavior function of the script. It is identified by its index in
// Transformer.behaviors.
type behavior struct {
	of         string
	collection string // empty for all collections
}

func (t *Transformer) takeBehaviors(found *scan) error {
	for _, f := range found.functions {
		m := behaviorName.FindStringSubmatch(f.Text)
		if lower := strings.ToLower(f.Text); m == nil && found.uses[f.Text] == 1 && (strings.HasSuffix(lower, "behavior") || strings.HasSuffix(lower, "behaviour")) {
			return t.refuse(f, "nothing calls %s. Behavior functions are named deleteDocumentsBehavior, deleteDocumentsOf<Collection>Behavior, "+
				"loadCountersOf<Collection>Behavior and loadTimeSeriesOf<Collection>Behavior", f.Text)
		}
		if m == nil {
			continue
		}
		b := behavior{of: m[1], collection: m[2]}
		if err := t.checkBehavior(f, b); err != nil {
			return err
		}
		t.behaviors, found.behaviors = append(t.behaviors, b), append(found.behaviors, f)
	}
	for name, at := range found.first {
		if behaviorName.MatchString(name) && !slices.ContainsFunc(found.behaviors, func(f javascript.Token) bool { return f.Text == name }) {
			return t.refuse(at, "declare it outside of all brackets, as: function %s(id, ...) { ... }", name)
		}
	}
	return nil
}

func (t *Transformer) checkBehavior(f javascript.Token, b behavior) error {
	isIt := func(name string) bool { return strings.EqualFold(name, b.collection) }
	switch {
	case b.collection != "" && !t.transform.ApplyToAllDocuments && !slices.ContainsFunc(t.transform.Collections, isIt):
		return t.refuse(f, "the transform does not read the collection %s%s", b.collection, didYouMean(b.collection, t.transform.Collections...))
	case b.of == ofDeletes && !t.sendsDeletes():
		return t.refuse(f, "%s has no use: this task sends no deletes", f.Text)
	case b.of == ofDeletes:
	case !t.isRaven():
		return t.refuse(f, "%s belongs to ETL of the type %s. Here, loadCounter() and loadTimeSeries() read values when the document changes", f.Text, connection.Raven)
	case t.transform.Revisions:
		return t.refuse(f, "%s does not go with Revisions", f.Text)
	case b.collection != "" && !slices.ContainsFunc(t.targets, isIt):
		return t.refuse(f, "%s needs a call of loadTo%s: it is for documents that keep their ID. For others, use addCounter() and addTimeSeries()", f.Text, b.collection)
	}
	return nil
}

// findBehavior returns the index of the behavior function of a kind for a collection, or -1. A
// function for that collection takes precedence over one for all collections.
func (t *Transformer) behaviorOf(of, collection string) int {
	found := -1
	for i, b := range t.behaviors {
		if b.of == of && strings.EqualFold(b.collection, collection) {
			return i
		} else if b.of == of && b.collection == "" {
			found = i
		}
	}
	return found
}

func (t *Transformer) hasBehavior(of string) bool {
	return slices.ContainsFunc(t.behaviors, func(b behavior) bool { return b.of == of })
}

var yes, _ = jsondoc.Parse([]byte("true"))

// callBehavior calls a behavior function. The arguments are the document ID, the collection if the
// function is for all collections, and lastArg, which is JSON. If the script has no such function,
// it returns true if defaultResult is set, and null otherwise.
func (r *run) ask(of string, last []byte, byDefault bool) (jsondoc.Value, error) {
	f := r.t.behaviorOf(of, r.row.Collection)
	if f < 0 && byDefault {
		return yes.Root(), nil
	} else if f < 0 {
		return jsondoc.Value{}, nil
	}
	text := append(strconv.AppendInt([]byte(`{"f":`), int64(f), 10), `,"a":[`...)
	if text = append(jsondoc.AppendString(text, r.row.ID), ','); r.t.behaviors[f].collection == "" {
		text = append(jsondoc.AppendString(text, r.row.Collection), ',')
	}
	args, err := jsondoc.Parse(append(append(text, last...), "]}"...))
	if err != nil {
		return jsondoc.Value{}, err
	}
	r.isAsking = true
	returned, err := r.script(script.Input{Args: args})
	if r.isAsking = false; err != nil || returned == nil {
		return jsondoc.Value{}, err
	}
	answer, err := jsondoc.Parse(returned)
	return answer.Root(), err
}

// isTruthy reports whether JavaScript treats v as true in a condition.
func isTruthy(v jsondoc.Value) bool {
	f, isNumber := v.Float64()
	return !v.IsNull() && string(v.Raw()) != "false" && string(v.Raw()) != `""` && (!isNumber || f != 0)
}

func (r *run) wantsDelete() (bool, error) {
	if len(r.t.behaviors) == 0 {
		return true, nil
	}
	answer, err := r.ask(ofDeletes, strconv.AppendBool(nil, r.row.Deleted), true)
	return isTruthy(answer), err
}

func (r *run) wantsCounter(name string) (bool, error) {
	answer, err := r.ask(ofCounters, jsondoc.AppendString(nil, name), r.t.program == nil)
	return isTruthy(answer), err
}

// wantedSeriesRange returns the time range of a series to send. ok is false if the series is not
// sent.
func (r *run) wantedOfSeries(name string) (wanted span, ok bool, err error) {
	answer, err := r.ask(ofSeries, jsondoc.AppendString(nil, name), r.t.program == nil)
	if err != nil || !isTruthy(answer) {
		return wanted, false, err
	}
	from, _ := answer.Field("from")
	to, _ := answer.Field("to")
	wanted, err = spanOf(from, to)
	return wanted, err == nil, err
}

// timeRange is a range of time that includes both ends.
type span struct{ from, to timeseries.Instant }

var always = span{timeseries.InstantMin, timeseries.InstantMax}

// parseTimeRange parses two dates. A null date leaves that end of the range open.
func spanOf(from, to jsondoc.Value) (span, error) {
	s := always
	for i, end := range []*timeseries.Instant{&s.from, &s.to} {
		if v := []jsondoc.Value{from, to}[i]; !v.IsNull() {
			at, err := timeOf(v)
			if err != nil {
				return s, err
			}
			*end = timeseries.InstantOf(at)
		}
	}
	return s, nil
}
