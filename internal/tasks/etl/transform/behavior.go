package transform

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// The kinds of behavior functions. A script declares such a function, and the task calls it to
// decide whether to send a delete, a counter or a time series.
const (
	deleteBehavior  = "deleteDocuments"
	counterBehavior = "loadCounters"
	seriesBehavior  = "loadTimeSeries"
)

// behaviorNamePattern matches names such as deleteDocumentsBehavior and
// loadCountersOfOrdersBehavior. It captures the kind and the optional collection.
var behaviorNamePattern = regexp.MustCompile(`^(` + deleteBehavior + `|` + counterBehavior + `|` + seriesBehavior + `)(?:Of(.+))?Behavior$`)

// behavior is a behavior function of the script. It is identified by its index in
// Transformer.behaviors.
type behavior struct {
	kind       string
	collection string // empty for all collections
}

// resolveBehaviors validates the script's behavior functions, and records them in t.behaviors and
// info.behaviors, in the same order.
//
// It also rejects two mistakes that would otherwise be silently ignored. One is a misspelled
// behavior function: its name ends in "Behavior" but does not match the pattern, and occurs nowhere
// else in the script. The other is a correct name that is not declared as a top-level function.
func (t *Transformer) resolveBehaviors(info *scriptInfo) error {
	for _, function := range info.functions {
		m := behaviorNamePattern.FindStringSubmatch(function.Text)
		if lower := unicode15.ToLower(function.Text); m == nil && info.useCounts[function.Text] == 1 &&
			(strings.HasSuffix(lower, "behavior") || strings.HasSuffix(lower, "behaviour")) {
			return t.errorAt(function, "nothing calls %s. Behavior functions are named deleteDocumentsBehavior, deleteDocumentsOf<Collection>Behavior, "+
				"loadCountersOf<Collection>Behavior and loadTimeSeriesOf<Collection>Behavior", function.Text)
		}
		if m == nil {
			continue
		}
		b := behavior{kind: m[1], collection: m[2]}
		if err := t.checkBehavior(function, b); err != nil {
			return err
		}
		t.behaviors, info.behaviors = append(t.behaviors, b), append(info.behaviors, function)
	}
	for name, at := range info.firstUse {
		if behaviorNamePattern.MatchString(name) &&
			!slices.ContainsFunc(info.behaviors, func(function javascript.Token) bool { return function.Text == name }) {
			return t.errorAt(at, "declare it outside of all brackets, as: function %s(id, ...) { ... }", name)
		}
	}
	return nil
}

// checkBehavior returns an error if this task would never call the behavior function b.
func (t *Transformer) checkBehavior(function javascript.Token, b behavior) error {
	isCollection := func(name string) bool { return strings.EqualFold(name, b.collection) }
	switch {
	case b.collection != "" && !t.transform.ApplyToAllDocuments && !slices.ContainsFunc(t.transform.Collections, isCollection):
		return t.errorAt(function, "the transform does not read the collection %s%s", b.collection,
			didYouMean(b.collection, t.transform.Collections...))
	case b.kind == deleteBehavior && !t.sendsDeletes():
		return t.errorAt(function, "%s has no effect: this task sends no deletes", function.Text)
	case b.kind == deleteBehavior:
	case !t.isRaven():
		return t.errorAt(function, "%s belongs to ETL of the type %s. Here, loadCounter() and loadTimeSeries() read values when the document changes",
			function.Text, connection.Raven)
	case t.transform.Revisions:
		return t.errorAt(function, "%s cannot be combined with Revisions", function.Text)
	case b.collection != "" && !slices.ContainsFunc(t.targets, isCollection):
		return t.errorAt(function, "%s needs a call of loadTo%s: it is for documents that keep their ID. For others, use addCounter() and addTimeSeries()",
			function.Text, b.collection)
	}
	return nil
}

// findBehavior returns the index of the behavior function of a kind for a collection, or -1. A
// function for that collection takes precedence over a function for all collections.
func (t *Transformer) findBehavior(kind, collection string) int {
	found := -1
	for i, b := range t.behaviors {
		if b.kind == kind && strings.EqualFold(b.collection, collection) {
			return i
		} else if b.kind == kind && b.collection == "" {
			found = i
		}
	}
	return found
}

func (t *Transformer) hasBehavior(kind string) bool {
	return slices.ContainsFunc(t.behaviors, func(b behavior) bool { return b.kind == kind })
}

var trueDoc, _ = jsondoc.Parse([]byte("true"))

// callBehavior calls the behavior function of a kind for the document's collection. The arguments
// are the document ID, the collection if the function is for all collections, and lastArg, which is
// JSON. It runs the program with {"f": index of the function, "a": arguments}, which the prologue
// (see wrap.go) turns into the call. If the script has no such function, callBehavior returns JSON
// true if defaultResult is set, and null otherwise.
func (r *run) callBehavior(kind string, lastArg []byte, defaultResult bool) (jsondoc.Value, error) {
	index := r.transformer.findBehavior(kind, r.feedRow.Collection)
	if index < 0 && defaultResult {
		return trueDoc.Root(), nil
	} else if index < 0 {
		return jsondoc.Value{}, nil
	}
	text := append(strconv.AppendInt([]byte(`{"f":`), int64(index), 10), `,"a":[`...)
	if text = append(jsondoc.AppendString(text, r.feedRow.ID), ','); r.transformer.behaviors[index].collection == "" {
		text = append(jsondoc.AppendString(text, r.feedRow.Collection), ',')
	}
	args, err := jsondoc.Parse(append(append(text, lastArg...), "]}"...))
	if err != nil {
		return jsondoc.Value{}, err
	}
	r.inBehavior = true
	returned, err := r.runScript(script.Input{Args: args})
	if r.inBehavior = false; err != nil || returned == nil {
		return jsondoc.Value{}, err
	}
	result, err := jsondoc.Parse(returned)
	return result.Root(), err
}

// isTruthy reports whether JavaScript treats v as true in a condition.
func isTruthy(v jsondoc.Value) bool {
	f, isNumber := v.Float64()
	return !v.IsNull() && string(v.Raw()) != "false" && string(v.Raw()) != `""` && (!isNumber || f != 0)
}

// wantsDelete reports whether the earlier output of the document is to be deleted at the
// destination. It is, unless the script's delete behavior function says otherwise.
func (r *run) wantsDelete() (bool, error) {
	if len(r.transformer.behaviors) == 0 {
		return true, nil
	}
	result, err := r.callBehavior(deleteBehavior, strconv.AppendBool(nil, r.feedRow.Deleted), true)
	return isTruthy(result), err
}

// wantsCounter reports whether the document's counter with the given name is to be sent. Without a
// script, all counters are sent; with a script, only the counters that a behavior function selects.
func (r *run) wantsCounter(name string) (bool, error) {
	result, err := r.callBehavior(counterBehavior, jsondoc.AppendString(nil, name), r.transformer.program == nil)
	return isTruthy(result), err
}

// wantedSeriesRange returns which time range of the named series to send. ok is false if the series
// is not sent. Without a script, all series are sent whole. With a script, a behavior function must
// select the series, by returning either true or an object with the dates "from" and "to".
func (r *run) wantedSeriesRange(name string) (wanted timeRange, ok bool, err error) {
	result, err := r.callBehavior(seriesBehavior, jsondoc.AppendString(nil, name), r.transformer.program == nil)
	if err != nil || !isTruthy(result) {
		return wanted, false, err
	}
	from, _ := result.Field("from")
	to, _ := result.Field("to")
	wanted, err = parseTimeRange(from, to)
	return wanted, err == nil, err
}

// timeRange is a range of time that includes both ends.
type timeRange struct{ from, to timeseries.Instant }

var allTime = timeRange{timeseries.InstantMin, timeseries.InstantMax}

// parseTimeRange parses two dates. A null date leaves that end of the range open.
func parseTimeRange(from, to jsondoc.Value) (timeRange, error) {
	bounds := allTime
	for i, end := range []*timeseries.Instant{&bounds.from, &bounds.to} {
		if v := []jsondoc.Value{from, to}[i]; !v.IsNull() {
			at, err := parseTime(v)
			if err != nil {
				return bounds, err
			}
			*end = timeseries.InstantOf(at)
		}
	}
	return bounds, nil
}
