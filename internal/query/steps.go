package query

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// Step is one step of a query that has run.
type Step struct {
	Name     string        // the clause, or "scan" or "index" for the source
	Detail   string        // the rest of the clause, or the name of the source; may be empty
	Rows     int64         // that the step has passed on
	Duration time.Duration // the average of the workers, so that the steps add up to the time of the query
}

// The keys of a profile are these constants, a *filter or a *loadItem.
const (
	sourceStep = iota
	sinkStep
)

// profile measures the steps of a result. They run interleaved, so each takes the time since the previous
// one has finished a row. A nil profile measures nothing.
type profile struct {
	clock func() time.Time
	last  time.Time
	steps map[any]*Step
}

func newProfile(clock func() time.Time) *profile {
	return &profile{clock: clock, last: clock(), steps: map[any]*Step{}}
}

// fork returns an empty profile for a worker or for the input of a grouping.
func (p *profile) fork() *profile {
	if p == nil {
		return nil
	}
	return newProfile(p.clock)
}

func (p *profile) step(key any) *Step {
	s := p.steps[key]
	if s == nil {
		s = &Step{}
		p.steps[key] = s
	}
	return s
}

// lap records that a step has worked until now, and whether it has produced a row.
func (p *profile) lap(key any, hasRow bool) {
	if p != nil {
		p.record(key, hasRow)
	}
}

func (p *profile) record(key any, hasRow bool) {
	s, now := p.step(key), p.clock()
	s.Duration += now.Sub(p.last)
	p.last = now
	if hasRow {
		s.Rows++
	}
}

// addWorker adds the profile of one of several workers that have just finished.
func (p *profile) addWorker(worker *profile, workers int) {
	if p == nil {
		return
	}
	for key, from := range worker.steps {
		s := p.step(key)
		s.Rows += from.Rows
		s.Duration += from.Duration / time.Duration(workers)
	}
	p.last = p.clock()
}

// Steps returns the steps of a query with "include timings()" or Page.RecordsSteps, and otherwise nil.
// Call it after Rows has finished.
func (r *Result) Steps() []Step {
	if r.steps == nil {
		return nil
	}
	return append(r.steps, Step{Name: "select", Rows: r.Returned, Duration: r.db.Clock().Sub(r.preparedAt)})
}

// endProfile turns the profile into r.steps. candidates is the result of count.
func (r *Result) endProfile(candidates int64) {
	if r.profile == nil {
		return
	}
	p := r.plan
	r.profile.lap(sourceStep, false)
	if s := r.profile.step(sourceStep); s.Rows == 0 {
		s.Rows = candidates
	}
	residualName := "where"
	switch {
	case p.grouping != nil:
		r.addStep(sourceStep, "group by", strings.Join(p.grouping.spec.Keys, ", "))
		residualName = "having"
	case p.lookup != nil:
		r.addStep(sourceStep, "index", r.IndexName)
	default:
		r.addStep(sourceStep, "scan", r.IndexName)
	}
	for i, stage := range p.stages {
		r.addFilterStep(stage, "where")
		item := &p.loads[i]
		source := item.from.Label
		if item.join != nil {
			source = item.join.collection
			r.profile.step(item).Duration += r.profile.step(item.join.rest).Duration
		}
		r.addStep(item, item.kind.String(), source+" as "+item.alias)
	}
	r.addFilterStep(p.residual, residualName)
	r.addFilterStep(p.filter, "filter")
	if p.sort != nil {
		r.addStep(sinkStep, "order by", "")
	}
	r.preparedAt, r.profile = r.profile.last, nil
}

// endInputProfile starts the steps of r with those of the input of its grouping.
func (r *Result) endInputProfile(in *Result) {
	if r.profile == nil {
		return
	}
	in.profile.lap(sinkStep, false)
	r.profile.step(sourceStep).Duration = in.profile.step(sinkStep).Duration + in.profile.step(r.plan.grouping.itemFilter).Duration
	in.endProfile(in.Total)
	r.steps, r.profile.last = in.steps, in.preparedAt
}

func (r *Result) addStep(key any, name, detail string) {
	s := r.profile.step(key)
	s.Name, s.Detail = name, detail
	r.steps = append(r.steps, *s)
}

func (r *Result) addFilterStep(f *filter, name string) {
	if f != nil && f.written != nil {
		r.addStep(f, name, rql.FormatCondition(f.written))
	}
}
