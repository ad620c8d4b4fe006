package transform

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/definition"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// progressBytes is what the positions of a task's transforms may take together. The rest of its progress is for what the task says of each.
const progressBytes = 40 << 10

// Transformer is a transform that is ready to run.
type Transformer struct {
	engine    *script.Engine
	def       definition.Definition
	transform definition.Transform

	program   *script.Program // nil: documents go as they are
	quick     []quickLoad     // its statements, if it can do without the engine
	text      script.Mended
	targets   []string
	anyTarget bool
	behaviors []behavior
	hasMarks  bool // rows may have objects with the marker

	runs sync.Pool // of *run
}

// Compile checks a transform, and prepares it. Its errors are of the kind Invalid or TooLarge, and hold a *script.ParseError where a place in the script is at fault.
func Compile(engine *script.Engine, def definition.Definition, transform definition.Transform) (*Transformer, error) {
	t := &Transformer{engine: engine, def: def, transform: transform}
	t.transform.Collections = nil
	for _, name := range transform.Collections {
		if !transform.ApplyToAllDocuments && !t.names(name) {
			t.transform.Collections = append(t.transform.Collections, name)
		}
	}
	if err := t.prepare(); err != nil {
		return nil, fmt.Errorf("transform %q: %w", transform.Name, err)
	}
	return t, nil
}

func (t *Transformer) prepare() error {
	if !t.transform.ApplyToAllDocuments && (len(t.transform.Collections) == 0 || t.names("")) {
		return failf("name its collections, or set ApplyToAllDocuments")
	}
	if strings.TrimSpace(t.transform.Script) == "" {
		return t.prepareEmpty()
	}
	if _, err := t.engine.Compile(t.transform.Script, script.Function); err != nil { // by itself, so that it cannot close the brackets around it
		return err
	}
	found := scanOf(t.transform.Script)
	t.hasMarks = found.mentions("varchar", "nvarchar", "loadAttachment", "loadCounter", "loadTimeSeries")
	for _, step := range []func(*scan) error{t.checkFunctions, t.takeTargets, t.takeBehaviors, t.wrap} {
		if err := step(found); err != nil {
			return err
		}
	}
	t.quick = quickLoads(t.transform.Script)
	return nil
}

// prepareEmpty has each document go to the target with the name of its collection.
func (t *Transformer) prepareEmpty() error {
	t.targets, t.anyTarget = t.transform.Collections, t.transform.ApplyToAllDocuments
	if _, member := t.declared(); member != "" && t.anyTarget {
		return failf("without a script each collection needs its entry in %s: name the collections in the place of ApplyToAllDocuments", member)
	}
	for _, name := range t.targets {
		if err := t.checkTarget(name); err != nil {
			return fmt.Errorf("without a script, documents go to the target with the name of their collection: %w", err)
		}
	}
	return nil
}

func (t *Transformer) isRaven() bool { return t.def.EtlType == connection.Raven }

func (t *Transformer) names(collection string) bool {
	return slices.ContainsFunc(t.transform.Collections, func(name string) bool { return strings.EqualFold(name, collection) })
}

// sendsDeletes tells whether the destination hears of documents that are gone.
func (t *Transformer) sendsDeletes() bool {
	switch t.def.EtlType {
	case connection.Queue:
		return slices.ContainsFunc(t.def.Queues, func(q definition.Queue) bool { return q.SendDeletes })
	default:
		return t.isRaven() || !t.transform.Revisions // a table of revisions keeps the history
	}
}

// Source returns what the transform reads.
func (t *Transformer) Source() feed.Source {
	s := feed.Source{
		Collections: t.transform.Collections, NoSystem: t.transform.ApplyToAllDocuments, Revisions: t.transform.Revisions,
		Deletes: t.sendsDeletes() && !t.transform.Revisions, PositionBytes: progressBytes / max(1, len(t.def.Transforms)),
	}
	if t.isRaven() && !t.transform.Revisions {
		s.Counters, s.TimeSeries = t.program == nil || t.hasBehavior(ofCounters), t.program == nil || t.hasBehavior(ofSeries)
	}
	return s
}

// Reads tells whether the documents of a collection are among those of Source.
func (t *Transformer) Reads(collection string) bool {
	return t.names(collection) || t.transform.ApplyToAllDocuments && (!strings.HasPrefix(collection, "@") || collection == docrow.EmptyCollection)
}

// Targets returns those that are known before a run. isAny says that there may be others.
func (t *Transformer) Targets() (names []string, isAny bool) {
	return slices.Clone(t.targets), t.anyTarget
}
