package index

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// reduceSink is the sink of a map-reduce index. The entries that queries search are the reduce
// results. Each is indexed under its reduce.GroupID, as a string, in place of a document ID.
type reduceSink struct {
	groups           groupWriter
	chunk            groupWriter // flushes while groups is filled; nil until it is needed
	results          *inverted.Writer
	aliases          map[string][]string
	outputCollection string // the output collection; see output.go
	outputRefs       *outputRefPattern
	pending          []pendingOutput
	names            []string // field names of the previous result, which the next one usually shares
	entries          [1]entry.Entry
	notations        keyNotations
}

// groupWriter adds the map results of documents to their groups. It is one of the writers of
// package reduce.
type groupWriter interface {
	put(ctx context.Context, item entry.Item, entries []entry.Entry) (count int, err error)
	Delete(id string)
	Bytes() int
	Buffer() *reduce.Writer
	UseMeter(m *pacing.Meter)
	Split() *reduce.Transition
	BufferStep(t *reduce.Transition, rowsMax int)
	Flush(ctx context.Context, tx *storage.WriteTx, changed func(reduce.Change) error) error
}

func (s *reduceSink) put(ctx context.Context, item entry.Item, entries []entry.Entry) (int, error) {
	for i := range entries {
		for k := range entries[i].Fields {
			if entries[i].Fields[k].Vector {
				return 0, errors.New("a map-reduce index cannot have vector fields: index its output collection instead")
			}
		}
	}
	return s.groups.put(ctx, item, entries)
}

func (s *reduceSink) remove(id string) error {
	s.groups.Delete(foldName(id))
	return nil
}

func (s *reduceSink) bytes() int { return s.groups.Bytes() }

func (s *reduceSink) split() transition { return reduceTransition{s.groups.Split()} }

type reduceTransition struct{ *reduce.Transition }

func (t reduceTransition) write(ctx context.Context, tx *storage.WriteTx, b *batch, size int) error {
	s := b.x.sink.(*reduceSink)
	s.groups.BufferStep(t.Transition, size)
	return s.flush(ctx, tx, b)
}

// flush reduces the groups that the buffered map results change, and indexes their new results. If
// the index has an output collection, it also queues the output documents. A group that fails is
// recorded as an indexing error and does not fail the batch.
func (s *reduceSink) flush(ctx context.Context, tx *storage.WriteTx, b *batch) error {
	return s.flushGroups(ctx, tx, b, s.groups)
}

func (s *reduceSink) flushGroups(ctx context.Context, tx *storage.WriteTx, b *batch, groups groupWriter) error {
	defer func() { s.pending = s.pending[:0] }()
	fail := func(err error) { b.recordFailure("", actionReduce, err) }
	err := groups.Flush(ctx, tx, func(c reduce.Change) error {
		b.stats.Groups++
		b.nextProgress.groups.attempts++
		if memory.IsBusy(c.Err) {
			return c.Err
		}
		if c.Err != nil {
			fail(c.Err)
		}
		if s.outputCollection != "" {
			s.pending = append(s.pending, s.buildPendingOutput(c, fail))
		}
		if err := s.indexOutputs(&c, b.x.meter, fail); err != nil {
			return err
		}
		if s.results.Bytes() < max(b.x.set.opts.BatchBytesMax, pacing.LargeBatchBytes) { // Even a small batch can change many groups.
			return nil
		}
		b.timer.lap(StepReduce)
		defer b.timer.lap(StepWrite)
		return s.results.Flush(tx)
	})
	if err == nil {
		err = putPendingOutput(tx, s.pending)
	}
	b.timer.lap(StepReduce)
	if err != nil {
		return err
	}
	return s.results.Flush(tx)
}

// indexOutputs replaces the entries of a group. It calls fail for an output that cannot be indexed.
func (s *reduceSink) indexOutputs(c *reduce.Change, meter *pacing.Meter, fail func(error)) error {
	count := reduce.CountOutputs(c.Result)
	for i := range max(count, c.OldOutputs) {
		name := c.Group.OutputName(i)
		if i < count {
			err := s.results.Put(name, s.buildEntries(reduce.Output(c.Result, i)))
			if err == nil {
				continue
			}
			if meter.Err() != nil {
				return err
			}
			fail(err)
		}
		if err := s.results.Delete(name); err != nil {
			return err
		}
	}
	return nil
}

// buildPendingOutput returns the output document for a changed group. It calls fail if the ID of
// the reference document cannot be computed.
func (s *reduceSink) buildPendingOutput(c reduce.Change, fail func(error)) pendingOutput {
	count := reduce.CountOutputs(c.Result)
	if count > 1 {
		fail(fmt.Errorf("a group has %d results, but an output collection takes only one for each group", count))
	}
	if count != 1 {
		c.Result = nil
	}
	d := newPendingOutput(s.outputCollection, &c)
	if s.outputRefs != nil && d.hasResult {
		var err error
		if d.refID, err = s.outputRefs.documentID(c.Result); err != nil {
			fail(err)
		}
	}
	return d
}

// buildEntries returns the index entry for a reduce result: all of its fields, and their aliases.
// The entry is valid until the next call.
func (s *reduceSink) buildEntries(result jsondoc.Doc) []entry.Entry {
	root, fields := result.Root(), s.entries[0].Fields[:0]
	var buf [64]byte
	for i := range root.Len() {
		name, value := root.Entry(i)
		if i == len(s.names) {
			s.names = append(s.names, "")
		}
		if text := name.Bytes(buf[:0]); s.names[i] != string(text) {
			s.names[i] = string(text)
		}
		fields = append(fields, entry.Field{Name: s.names[i], Value: value})
		for _, alias := range s.aliases[s.names[i]] {
			fields = append(fields, entry.Field{Name: alias, Value: value})
		}
	}
	s.entries[0].Fields = s.notations.appendField(fields, root)
	return s.entries[:]
}

// compileAutoMapReduce compiles an auto-index that groups documents and computes aggregates.
func (p *program) compileAutoMapReduce(req Requirements) {
	def := reduce.Totals{}
	var aggregates []reduce.Aggregate
	p.options, p.aliases = autoFieldOptions(req), map[string][]string{}
	m := &autoReduceMap{collection: req.Collection}
	for _, k := range req.GroupBy {
		def.Keys = append(def.Keys, reduce.Key{Name: k.Name(), Path: k.Path, WholeArray: k.Array})
		m.add(k.Name(), k.Path)
	}
	for _, f := range req.Fields {
		switch f.Kind {
		case Count:
			def.CountField = f.Name()
		case Sum:
			def.Sums = append(def.Sums, reduce.Sum{Name: f.Name(), Path: f.Path})
			fallthrough
		case Avg, Min, Max:
			aggregates = append(aggregates, reduce.Aggregate{Op: f.Kind.Operator(), Name: f.Name(), Path: f.Path})
		case Plain, Exact, Search, Point, WKT, Vector: // a group by key that is also indexed in another way
			if f.Name() != f.Path {
				p.aliases[f.Path] = append(p.aliases[f.Path], f.Name())
			}
		}
		m.add(f.Name(), f.Path)
	}
	p.fields, p.autoKeyCount = m.names, len(def.Keys)
	p.add(m)
	if req.needsRows() {
		def := reduce.Aggregates{Keys: def.Keys, CountField: def.CountField, Fields: aggregates}
		p.newGroupWriter = func() groupWriter { return aggregatesGroupWriter{reduce.NewAggregatesWriter(def)} }
		return
	}
	p.totals = &def
	p.newGroupWriter = func() groupWriter { return totalsGroupWriter{reduce.NewTotalsWriter(def)} }
}

// autoReduceMap is the map of an auto map-reduce index. The groupWriter reads the document
// itself, so the map only supplies the metadata, if any path needs it.
type autoReduceMap struct {
	collection    string
	names         []string
	needsMetadata bool
	entries       [1]entry.Entry
}

func (m *autoReduceMap) add(name, path string) {
	m.names = append(m.names, name)
	_, inMetadata := cutMetadata(path)
	m.needsMetadata = m.needsMetadata || inMetadata
}

func (m *autoReduceMap) Source() entry.Source { return entry.Source{Collection: m.collection} }
func (m *autoReduceMap) Fields() []string     { return m.names }
func (m *autoReduceMap) Dynamic() bool        { return false }
func (m *autoReduceMap) Release()             { m.entries = [1]entry.Entry{} }

// Map returns one entry with the metadata, or no entries if the metadata is not needed.
func (m *autoReduceMap) Map(_ context.Context, item entry.Item, mapCtx entry.MapContext) ([]entry.Entry, error) {
	if !m.needsMetadata {
		return nil, nil
	}
	meta, err := mapCtx.Metadata(item.ID)
	m.entries[0].Fields = append(m.entries[0].Fields[:0], entry.Field{Name: metadataName, Value: meta})
	return m.entries[:], err
}

// mappedMetadata returns the metadata in the result of autoReduceMap.Map, if any.
func mappedMetadata(entries []entry.Entry) jsondoc.Value {
	if len(entries) == 0 {
		return jsondoc.Value{}
	}
	return entries[0].Fields[0].Value
}

// totalsGroupWriter is the groupWriter of an auto-index with only counts and sums.
type totalsGroupWriter struct{ *reduce.TotalsWriter }

func (g totalsGroupWriter) put(_ context.Context, item entry.Item, entries []entry.Entry) (int, error) {
	return g.Put(foldName(item.ID), item.Value, mappedMetadata(entries))
}

// aggregatesGroupWriter is the groupWriter of an auto-index with other aggregates.
type aggregatesGroupWriter struct{ *reduce.AggregatesWriter }

func (g aggregatesGroupWriter) put(ctx context.Context, item entry.Item, entries []entry.Entry) (int, error) {
	return g.PutDocument(ctx, foldName(item.ID), item.Value, mappedMetadata(entries))
}

// staticGroupWriter is the groupWriter of a static index with a reduce.
type staticGroupWriter struct{ *reduce.RowWriter }

func (g staticGroupWriter) put(ctx context.Context, item entry.Item, entries []entry.Entry) (int, error) {
	return len(entries), g.Put(ctx, foldName(item.ID), entries)
}
