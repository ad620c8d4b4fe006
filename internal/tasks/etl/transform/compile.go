package transform

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// allPositionsBytes is Source's total size limit for the encoded feed positions of a task's
// transforms. The rest of the task's progress record is for the status of each transform. Package
// etl replaces this allowance with its own, lower limit for the cursor of a running transform.
const allPositionsBytes = 40 << 10

// Transformer is a compiled transform.
type Transformer struct {
	engine    *script.Engine
	def       etldef.Definition
	transform etldef.Transform

	program  *script.Program // nil if there is no script and documents are sent unchanged
	fastPath []fastLoad      // the script's statements, if they can run without the engine
	// rewritten is the script with the optional chaining operators (?.) that Transformer.wrap has
	// inserted. It maps the positions in errors back to the original text.
	rewritten script.RewrittenSource
	// targets lists the targets that are known before the script runs.
	targets []string
	// hasDynamicTargets is set if there may be other targets: the script computes names, or there
	// is no script and the transform reads all collections.
	hasDynamicTargets bool
	behaviors         []behavior
	hasMarkers        bool     // output rows may contain marker objects (see the variable marker)
	typeNames         []string // the SQL types that typed values may have (see typed_value.go)

	runs sync.Pool // pool of *run
}

// Compile validates and compiles a transform. Its errors are of kind Invalid or TooLarge. They wrap
// a *script.ParseError if the problem is at a position in the script.
func Compile(engine *script.Engine, def etldef.Definition, transform etldef.Transform) (*Transformer, error) {
	t := &Transformer{engine: engine, def: def, transform: transform}
	t.transform.Collections = nil
	for _, name := range transform.Collections {
		if !transform.ApplyToAllDocuments && !t.listsCollection(name) {
			t.transform.Collections = append(t.transform.Collections, name)
		}
	}
	if err := t.prepare(); err != nil {
		return nil, fmt.Errorf("transform %q: %w", transform.Name, err)
	}
	return t, nil
}

func (t *Transformer) prepare() error {
	if !t.transform.ApplyToAllDocuments && (len(t.transform.Collections) == 0 || t.listsCollection("")) {
		return errorf("name its collections, or set ApplyToAllDocuments")
	}
	if strings.TrimSpace(t.transform.Script) == "" {
		return t.prepareWithoutScript()
	}
	// Compile the script alone first, so that it cannot close the braces of the wrapper.
	if _, err := t.engine.Compile(t.transform.Script, script.Function); err != nil {
		return err
	}
	info := scanScript(t.transform.Script)
	t.hasMarkers = info.mentions("varchar", "nvarchar", "loadAttachment", "loadCounter", "loadTimeSeries")
	if t.def.EtlType == connection.SQL {
		t.typeNames = findTypeNames(t.transform.Script)
	}
	for _, step := range []func(*scriptInfo) error{t.checkFunctions, t.resolveTargets, t.resolveBehaviors, t.wrap} {
		if err := step(info); err != nil {
			return err
		}
	}
	t.fastPath = parseFastPath(t.transform.Script)
	return nil
}

// prepareWithoutScript sets up a transform that sends each document to the target named after its
// collection.
func (t *Transformer) prepareWithoutScript() error {
	t.targets, t.hasDynamicTargets = t.transform.Collections, t.transform.ApplyToAllDocuments
	if _, property := t.declaredTargets(); property != "" && t.hasDynamicTargets {
		return errorf("without a script each collection needs its entry in %s: name the collections instead of ApplyToAllDocuments",
			property)
	}
	for _, name := range t.targets {
		if err := t.checkTarget(name); err != nil {
			return fmt.Errorf("without a script, documents go to the target with the name of their collection: %w",
				t.markUndeclared(name, err))
		}
	}
	return nil
}

// isRaven reports whether the destination is a document database: Rookery or RavenDB.
func (t *Transformer) isRaven() bool { return t.def.EtlType == connection.Raven }

func (t *Transformer) listsCollection(collection string) bool {
	return slices.ContainsFunc(t.transform.Collections, func(name string) bool { return strings.EqualFold(name, collection) })
}

// sendsDeletes reports whether deletes are sent to the destination.
func (t *Transformer) sendsDeletes() bool {
	switch t.def.EtlType {
	case connection.Queue:
		return slices.ContainsFunc(t.def.Queues, func(q etldef.Queue) bool { return q.SendDeletes })
	default:
		// If the transform reads revisions, every destination but a document database keeps their
		// rows as a history, even after the document is deleted.
		return t.isRaven() || !t.transform.Revisions
	}
}

// Source returns the feed source that the transform reads.
func (t *Transformer) Source() feed.Source {
	s := feed.Source{
		Collections: t.transform.Collections, NoSystem: t.transform.ApplyToAllDocuments, Revisions: t.transform.Revisions,
		Deletes: t.sendsDeletes() && !t.transform.Revisions, PositionBytes: allPositionsBytes / max(1, len(t.def.Transforms)),
	}
	if t.isRaven() && !t.transform.Revisions {
		s.Counters, s.TimeSeries = t.program == nil || t.hasBehavior(counterBehavior), t.program == nil || t.hasBehavior(seriesBehavior)
	}
	return s
}

// ReadsCollection reports whether Source includes the documents of a collection.
func (t *Transformer) ReadsCollection(collection string) bool {
	return t.listsCollection(collection) ||
		t.transform.ApplyToAllDocuments && (!strings.HasPrefix(collection, "@") || collection == docrow.EmptyCollection)
}

// Targets returns the targets that are known before the script runs. isAny reports whether there
// may be others.
func (t *Transformer) Targets() (names []string, isAny bool) {
	return slices.Clone(t.targets), t.hasDynamicTargets
}
