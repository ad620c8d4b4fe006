package query

import (
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// total is an aggregate over all matches of a query without group by. The totals of a query form
// its only result.
type total struct {
	name     string
	kind     index.FieldKind
	argument columnValue // nil for count()
}

// selectsTotals reports whether q selects aggregates without group by.
func (pl *planner) selectsTotals(q *rql.Query) bool {
	return len(q.GroupBy) == 0 && q.Select != nil && slices.ContainsFunc(q.Select.Items, func(item rql.SelectItem) bool {
		_, ok := pl.aggregateKind(item.Value)
		return ok
	})
}

// planTotals returns the totals of q, and a selection of the fields that they read. The selection
// makes stored fields, loaded documents and hints work as they do in other queries.
func (pl *planner) planTotals(q *rql.Query) (totals []total, arguments *selection) {
	includesData := slices.ContainsFunc(q.Include, func(item rql.Include) bool {
		_, isTimings := item.(*rql.IncludeTimings)
		return !isTimings
	})
	if len(q.OrderBy) > 0 || includesData || q.Select.Distinct {
		pl.reject(q.Select.Pos, "aggregates without group by return one result, and do not support order by, distinct or include",
			"remove the clause, or add group by")
	}
	arguments = &selection{}
	for _, item := range q.Select.Items {
		kind, isAggregate := pl.aggregateKind(item.Value)
		call, _ := item.Value.(*rql.Call)
		if !isAggregate {
			pl.reject(item.Pos, "without group by, aggregates cannot be combined with other columns", "group by this field, or remove it")
			break
		}
		t := total{name: item.Alias, kind: kind}
		if t.name == "" {
			t.name = pl.aggregateColumnName(kind, call)
		}
		if t.name == metadataName || slices.ContainsFunc(totals, func(other total) bool { return other.name == t.name }) {
			pl.reject(item.Pos, "duplicate column "+quote(t.name), "rename one of them with as")
		}
		if kind != index.Count {
			t.argument, _ = pl.fieldColumn(aggregateArgument(call))
			if f, ok := t.argument.(*field); ok {
				pl.lintAggregate(kind, &f.Field)
			}
			arguments.columns = append(arguments.columns, column{value: t.argument})
		}
		totals = append(totals, t)
	}
	return totals, arguments
}

// computeTotals replaces the matches with the single row of totals.
func (r *Result) computeTotals() (err error) {
	accumulators := make([]reduce.Accumulator, len(r.plan.totals))
	for i, t := range r.plan.totals {
		accumulators[i].Op = t.kind.Operator()
		if f, ok := t.argument.(*field); ok && f.Slot == 0 && r.db.Index != nil {
			info, err := r.db.Index.Reader.Field(f.Label)
			if err != nil {
				return r.wrapIndexError(err)
			}
			accumulators[i].StringKey = info.NewStringKey()
		}
	}
	count := r.Total
	// In a static index, Total counts entries, of which a document can have several.
	if len(r.plan.selection.columns) > 0 || r.plan.index != "" {
		if count, err = r.accumulateMatches(accumulators); err != nil {
			return err
		}
	}
	row := []byte{'{'}
	for i, t := range r.plan.totals {
		row = append(jsondoc.AppendString(row, t.name), ':')
		if t.kind == index.Count {
			row = strconv.AppendInt(row, count, 10)
		} else {
			row = accumulators[i].AppendJSON(row)
		}
		row = append(row, ',')
	}
	row = append(row, `"@metadata":{"@projection":true`...)
	if r.page.OfficialClient {
		row = append(row, `,"@change-vector":null`...)
	}
	row = append(row, "}}"...)
	r.Total = 1
	r.summaries = []Row{{RawJSON: row}}[min(r.page.Start, 1):]
	return nil
}

// accumulateMatches adds each match that passed the filter to the accumulators, which are parallel
// to the totals of the plan. It returns the number of these matches.
func (r *Result) accumulateMatches(accumulators []reduce.Accumulator) (count int64, err error) {
	var (
		reader  argumentReader
		current Row // declared here because the projector retains its address
		scanned int
	)
	for row, err := range r.allMatches() {
		if err != nil || r.filtered != nil && count == r.filtered.total {
			return count, err
		}
		scanned++
		if r.filtered != nil && !r.filtered.has(scanned-1) {
			continue
		}
		count++
		current = row
		if err := r.projector.moveTo(r, &current); err != nil {
			return 0, err
		}
		for i, t := range r.plan.totals {
			value, err := reader.read(t.argument, &r.projector)
			if err != nil {
				return 0, err
			}
			accumulators[i].Add(value)
		}
	}
	return count, nil
}

// argumentReader evaluates the arguments of totals, reusing its buffers.
type argumentReader struct {
	parser    jsondoc.Parser
	text, doc []byte
}

// read returns the value of argument in the projector's row, or null if there is none. The value is
// valid until the next call.
func (a *argumentReader) read(argument columnValue, p *projector) (v jsondoc.Value, err error) {
	if argument == nil {
		return v, nil
	}
	var found bool
	if a.text, found, err = argument.append(a.text[:0], p); err != nil || !found {
		return v, err
	}
	if a.doc, err = a.parser.Append(a.doc[:0], a.text); err != nil {
		return v, err
	}
	return jsondoc.Doc(a.doc).Root(), nil
}
