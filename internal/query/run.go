package query

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/aggregation"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// Result is the result of a query in one snapshot. Rows and IncludedDocuments continue to read from
// the transaction that was passed to Run. The caller must close it.
type Result struct {
	IndexName string // the index that served the query; without one, see Plan.IndexName
	Total     int64  // number of rows in all pages
	Scanned   int64  // number of matches that the filter clause scanned; 0 without a filter
	Skipped   int64  // matches within the page that produced no row; final once Rows has finished
	Returned  int64  // number of rows that Rows has yielded so far
	Etag      int64  // changes whenever the result may have changed; see Plan.etag
	Stale     bool   // the index has not yet processed all written documents
	IndexedAt time.Time
	Hints     []schema.Hint // warnings about probable mistakes; see also AddDataHints
	// Output, if the caller sets it, receives long facets, suggestions and highlights in pieces.
	Output Flusher

	memory      memory.Reservation // for what the result retains
	rowMemory   script.Workspace   // for relatedCache and the current row
	outputBytes int                // see reserveOutput
	isInScript  bool

	pendingSearch *inverted.Result // the search that computed Total, until Rows consumes it
	currentHit    inverted.Hit     // of the row that a hitBatch has yielded last
	// extraTexts holds the JSON properties of the rows for each highlight of the query, and then those
	// for the explanations.
	extraTexts      []spool.Buffer
	extraProperty   []byte        // buffer for one of these properties
	clauses         []scoreClause // the scoring clauses of the condition, if explanations are requested
	storedRowNames  []string      // cached result of storedRowFields
	summaries       []Row         // the rows of a query for facets or suggestions
	summaryText     *spool.Buffer // holds the long ones
	plan            *Plan
	ctx             context.Context //nolint:containedctx // ends scripts with the request: a result is read in the call it was made in
	tx              storage.Tx
	db              Database
	store           *docstore.Store
	page            Page
	docsByID        []docstore.Document // the documents for accessIDs, in result order; Data may be nil
	source          sourceState
	groups          *aggregation.Table // the results of Plan.grouping
	joinTables      []*joinTable       // parallel to Plan.loads; nil if there are none
	report          *reportMemory      // for both; nil until it is needed
	block           uint32             // the part of the candidates that this worker is reading
	missingRows     *atomic.Int64      // if set, scanBlocks starts no more blocks once this is not positive
	projectedFields []string           // the elements of Plan.projectedFields that are not simply read from documents
	profile         *profile           // set while a query with timings is being prepared
	steps           []Step
	preparedAt      time.Time
	sorted          *spool.Sorter // the matches in order, if isSorted is set
	isSorted        bool
	// candidateCount is the number of documents that a vector search may take, and hasAllCandidates
	// reports that it has taken that many.
	candidateCount   int
	hasAllCandidates bool
	included         includeSet
	filtered         *filteredMatches // nil if every match is in the result

	program   *script.Program // the compiled program of the select clause; nil if there is none
	projector projector
	// cache of related documents, by ID as written; nil for a missing document
	relatedCache map[string]*docstore.Document
	spareSteps   int64         // what the script runs so far have left of their limits; see runScript
	sharedSteps  *atomic.Int64 // in a worker, the same for all finished blocks
	// for a subscription: scripts run at low priority, each with its own step budget
	background bool
	// relatedCacheBytes is the total size of the entries of relatedCache. It is limited
	// because their documents may occupy heap memory, as a decompressed document does.
	relatedCacheBytes int
	scoresSimilarity  bool // the condition contains moreLikeThis
	skipsBodies       bool // see SkipUnusedBodies
}

func newResult(ctx context.Context, p *Plan, tx storage.Tx, db Database, page Page) *Result {
	r := &Result{IndexName: p.IndexName(), plan: p, ctx: ctx, tx: tx, db: db, store: db.Store.Documents(), page: p.limit.apply(page)}
	account := memory.FromContext(ctx)
	r.memory, r.rowMemory = account.NewReservation(), script.NewWorkspace(account)
	r.resetIncludes(account)
	return r
}

// Run counts the matches and prepares the result. page comes from the request; a limit clause in
// the query takes precedence (see limitClause). If NeedsIndex is true, db.Index must be a snapshot
// of the index. If CanScan is true too, it may be nil.
//
// Run returns errors of the store and of the index, and an *InvalidError for fields that the index
// cannot have.
func (p *Plan) Run(ctx context.Context, tx storage.Tx, db Database, page Page) (*Result, error) {
	if db.Index == nil && p.NeedsIndex() && p.CanScan() {
		return p.scan.Run(ctx, tx, db, page)
	}
	if page.ReturnIndexEntries && p.isTotals() {
		return p.grouping.input.Run(ctx, tx, db, p.limit.apply(page))
	}
	r := newResult(ctx, p, tx, db, page)
	if (p.WantsTimings() || page.RecordsSteps) && db.Clock != nil {
		r.profile = newProfile(db.Clock)
	}
	if err := r.prepare(); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *Result) prepare() (err error) {
	p := r.plan
	if p.extras != nil {
		if err := r.reserve(len(p.extras.highlights) * 4 * outputChunkBytes); err != nil { // A small buffer does not count itself.
			return err
		}
		r.extraTexts = make([]spool.Buffer, len(p.extras.highlights)+1)
	}
	if err := r.checkAgainstIndex(); err != nil {
		return err
	}
	if r.source, err = p.readSourceState(r.tx, &r.db); err != nil {
		return fmt.Errorf("read the state of %s: %w", r.IndexName, err)
	}
	if r.Total, err = r.count(r.source.documentCount); err != nil {
		return err
	}
	r.profile.lap(sourceStep, false)
	defer r.endProfile(r.Total)
	r.Etag ^= p.etag(r.source, r.page, r.db.Index)
	r.addHints(p.linter.Hints()...)
	if p.lookup != nil && p.lookup.summaries != nil {
		return r.computeSummaries()
	}
	if err := r.compileSelection(); err != nil {
		return err
	}
	if err := r.buildJoinTables(); err != nil {
		return err
	}
	if r.collectsMatches() {
		if err := r.sortMatches(); err != nil {
			return err
		}
	}
	if err := r.applyFilter(); err != nil {
		return err
	}
	r.addCandidatesHint()
	return nil
}

// checkAgainstIndex rejects what the rows cannot provide, and adapts r to the fields of the index.
func (r *Result) checkAgainstIndex() error {
	p, x := r.plan, r.db.Index
	if in := p.includes; in != nil && in.groupErr != nil && (p.grouping != nil || x != nil && x.FindReduceResult != nil) {
		return in.groupErr
	}
	if l := p.indexLookup(); l != nil && l.officialClientErr != nil && r.page.OfficialClient {
		return l.officialClientErr
	}
	if p.lookup == nil || x == nil {
		return nil
	}
	hints, err := x.checkFields(p.lookup.queriedFields)
	if err != nil {
		return err
	}
	r.addHints(hints...)
	return cmp.Or(r.keepDuplicatesIfStored(), r.prepareProjectedFields())
}

// MatchesOnPage returns the number of matches on the requested page.
func (r *Result) MatchesOnPage() int64 {
	return max(0, min(r.Total-int64(r.page.Start), int64(r.page.Size)))
}

// MatchesBeforePage returns the number of matches that precede the requested page.
func (r *Result) MatchesBeforePage() int64 { return min(r.Total, int64(r.page.Start)) }

// IsPaged reports whether the request or the query limits the number of rows. Clients send
// math.MaxInt32 for no limit.
func (r *Result) IsPaged() bool { return r.page.Size < math.MaxInt32 }

// skipsTotal reports whether Total may count only the matches up to the end of the page.
func (r *Result) skipsTotal() bool { return r.page.SkipTotal && r.page.Size > 0 }

// count returns the number of matches. sourceCount is the number of documents in the source.
func (r *Result) count(sourceCount int64) (int64, error) {
	switch {
	case r.plan.lookup != nil:
		return r.countInIndex()
	case r.plan.grouping != nil:
		return r.computeGroups()
	}
	switch r.plan.access.kind {
	case accessAll:
		return sourceCount, nil
	case accessIDs:
		if err := r.readDocsByID(); err != nil {
			return 0, fmt.Errorf("find documents of %s: %w", r.IndexName, err)
		}
		return int64(len(r.docsByID)), nil
	case accessPrefix:
		return r.countPrefix()
	default:
		return 0, nil
	}
}

// readDocsByID reads the documents for accessIDs. Without order by, they are sorted by etag, as in
// a collection scan.
func (r *Result) readDocsByID() error {
	ids := r.plan.access.ids
	switch r.plan.order {
	case orderIDAsc:
		ids = sortedIDs(ids, 1)
	case orderIDDesc:
		ids = sortedIDs(ids, -1)
	case orderNatural: // sorted below, once the etags are known
	}
	lookups := r.store.Lookups(r.tx)
	defer lookups.Release()
	keptBytes := 0
	for i, id := range ids {
		var doc docstore.Document
		var ok bool
		var err error
		if keptBytes < keptDocumentBytesMax {
			doc, ok, err = r.store.Get(r.tx, id)
		} else {
			lookups.Find(ids[i : i+1])
			doc, ok, err = lookups.GetWithoutBody(0)
		}
		if err != nil {
			return err
		}
		if !ok || !r.plan.inSource(&doc) {
			continue
		}
		if keptBytes += len(doc.Data); keptBytes >= keptDocumentBytesMax {
			doc.Data = nil
		}
		if err := r.reserve(documentBytes + len(doc.Data)); err != nil {
			return err
		}
		r.docsByID = append(r.docsByID, doc)
	}
	if r.plan.order == orderNatural {
		slices.SortFunc(r.docsByID, func(a, b docstore.Document) int { return cmp.Compare(a.Etag, b.Etag) })
	}
	return nil
}

func (r *Result) countPrefix() (int64, error) {
	var n int64
	for _, err := range r.scanByID() {
		if err != nil {
			return 0, fmt.Errorf("count documents of %s: %w", r.IndexName, err)
		}
		n++
	}
	return n, nil
}

// inSource reports whether doc belongs to the source that the from clause names.
func (p *Plan) inSource(doc *docstore.Document) bool {
	return p.allDocs || doc.Collection == p.collection || fold(doc.Collection) == fold(p.collection)
}
