package subscription

import (
	"context"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// router reads the new rows of one collection once for all its subscriptions that have a prefilter
// (query.Matcher.Prefilter) and have caught up. For each of them, it lists the etags of the rows
// that pass the prefilter. A dispatcher then sleeps until its list has a row, and reads only the
// listed rows.
//
// The router only saves work. A dispatcher still reads and evaluates each row that it delivers,
// with its own cursor and snapshot, so it can leave the router at any time and read all rows again.
type router struct {
	key     routerKey
	db      *database.DB
	source  feed.Source
	started chan struct{} // signals that there is a new scanner; capacity 1
	stop    context.CancelFunc
	wg      sync.WaitGroup

	// mu guards the fields below, and the marked fields of route. It is held during a scan, because
	// a dispatcher that needs it then would otherwise have to read the same rows.
	mu         sync.Mutex
	openRoutes int            // number of routes that are not closed
	routes     []*route       // the active routes
	filters    *condition.Set // the prefilters of routes, in the same order; nil if routes has changed
	scanner    *feed.Scanner  // nil while routes is empty
	lastEtag   int64          // no scanned row has a higher etag
	rows       int64          // number of rows scanned so far
}

// routerKey identifies the feed.Source of a router.
type routerKey struct {
	collection string // case-folded
	deletes    bool
}

// route is the link between a dispatcher and its router. It is active while the router lists rows
// for it. A nil *route is never active.
type route struct {
	router    *router
	prefilter *condition.Member
	ready     chan struct{} // the channel that watch returns; capacity 1

	// The fields below are guarded by router.mu.
	isActive      bool
	after         int64   // the list applies to the rows after this etag
	etags         []int64 // the listed rows; never modified in place, because a feed.Shortlist shares it
	readTo        int64   // the dispatcher has read the rows up to this etag
	rowsAtLastUse int64   // the value of router.rows when the dispatcher last used the route
	wakeOn        wakeCondition
}

// wakeCondition selects the rows that wake a dispatcher.
type wakeCondition int

const (
	wakeNever wakeCondition = iota // the dispatcher is not waiting
	wakeOnListedRow
	wakeOnAnyRow
)

// routers holds the routers of a Hub. The zero value is ready to use.
type routers struct {
	mu    sync.Mutex // guards byKey; acquired before router.mu
	byKey map[routerKey]*router
}

// openRoute returns an inactive route, which the caller must pass to closeRoute. It returns nil if
// prefilter is nil.
func (rs *routers) openRoute(db *database.DB, source feed.Source, prefilter *condition.Member) *route {
	if prefilter == nil {
		return nil
	}
	key := routerKey{collection: string(docstore.FoldCase(source.Collection)), deletes: source.Deletes}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r := rs.byKey[key]
	if r == nil {
		ctx, stop := context.WithCancel(context.Background())
		r = &router{key: key, db: db, source: source, started: make(chan struct{}, 1), stop: stop}
		r.wg.Go(func() { r.loop(ctx) })
		if rs.byKey == nil {
			rs.byKey = map[routerKey]*router{}
		}
		rs.byKey[key] = r
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.openRoutes++
	return &route{router: r, prefilter: prefilter, ready: make(chan struct{}, 1)}
}

// closeRoute ends a route, and stops its router if it was the last one.
func (rs *routers) closeRoute(rt *route) {
	if rt == nil {
		return
	}
	r := rt.router
	rs.mu.Lock()
	r.mu.Lock()
	r.openRoutes--
	r.deactivateLocked(func(other *route) bool { return other == rt || r.openRoutes < routesMin })
	isLast := r.openRoutes == 0
	r.mu.Unlock()
	if isLast {
		delete(rs.byKey, r.key)
	}
	rs.mu.Unlock()
	if isLast {
		r.stop()
		r.wg.Wait()
	}
}

// loop scans the new rows after each write, until ctx is canceled.
func (r *router) loop(ctx context.Context) {
	for ctx.Err() == nil {
		written := r.db.NextWrite(r.source.Collection)
		r.mu.Lock()
		more := r.scanLocked()
		if r.scanner == nil {
			written = nil
		}
		r.mu.Unlock()
		if more {
			continue
		}
		select {
		case <-written:
		case <-r.started:
		case <-ctx.Done():
		}
	}
}

// scanLocked adds up to routerRowsMax new rows to the lists, or fewer if they are large, and wakes
// the dispatchers that wait for them. It reports whether there are more rows. After an error it
// deactivates all routes. Each dispatcher then reads the rows itself, and reports its own error.
func (r *router) scanLocked() (more bool) {
	if r.scanner == nil {
		return false
	}
	rowsBefore := r.rows
	more, err := r.scanner.Scan(routerRowsMax, r.listRowLocked)
	if err != nil {
		r.deactivateLocked(func(*route) bool { return true })
		return false
	}
	if r.rows == rowsBefore {
		return more
	}
	for _, rt := range r.routes {
		rt.wakeIfReadyLocked()
	}
	r.deactivateLocked(func(rt *route) bool {
		return len(rt.etags) > routeEtagsMax || rt.wakeOn == wakeNever && r.rows-rt.rowsAtLastUse > routeUnusedRowsMax
	})
	return more
}

// listRowLocked adds a row to the list of each route that may want it. Conditions do not apply to
// deletes.
func (r *router) listRowLocked(row *feed.Row, isOptional bool) {
	r.rows++
	r.lastEtag = row.Etag
	if row.Deleted || !isOptional {
		for _, rt := range r.routes {
			rt.addLocked(row.Etag)
		}
		return
	}
	if r.filters == nil {
		members := make([]*condition.Member, len(r.routes))
		for i, rt := range r.routes {
			members[i] = rt.prefilter
		}
		r.filters = condition.NewSet(members)
	}
	for _, i := range r.filters.Match(&row.Document) {
		r.routes[i].addLocked(row.Etag)
	}
}

// deactivateLocked deactivates the selected routes, and wakes their dispatchers.
func (r *router) deactivateLocked(isSelected func(*route) bool) {
	r.routes = slices.DeleteFunc(r.routes, func(rt *route) bool {
		if !isSelected(rt) {
			return false
		}
		rt.isActive, rt.etags, r.filters = false, nil, nil
		notify(rt.ready)
		return true
	})
	if len(r.routes) == 0 {
		r.scanner = nil
	}
}

func (rt *route) addLocked(etag int64) {
	if etag > rt.readTo {
		rt.etags = append(rt.etags, etag)
	}
}

// wakeIfReadyLocked signals rt.ready if there is an unread row that the dispatcher is waiting for.
// The unread rows up to rt.after were scanned before the route became active, so they count as
// listed.
func (rt *route) wakeIfReadyLocked() {
	hasListedRow := len(rt.etags) > 0 || rt.after > rt.readTo
	hasRow := rt.router.lastEtag > rt.readTo
	if rt.wakeOn == wakeOnListedRow && hasListedRow || rt.wakeOn == wakeOnAnyRow && hasRow {
		rt.wakeOn = wakeNever
		notify(rt.ready)
	}
}

// useLocked records that the dispatcher has read the rows up to readTo.
func (rt *route) useLocked(readTo int64) {
	i, _ := slices.BinarySearch(rt.etags, readTo+1)
	rt.etags = rt.etags[i:]
	rt.readTo, rt.rowsAtLastUse = readTo, rt.router.rows
}

// activate makes the router list rows for the route, unless too few subscriptions would share it.
// The dispatcher must have caught up with a snapshot that ends at the etag readTo.
func (rt *route) activate(readTo int64) {
	if rt == nil {
		return
	}
	r := rt.router
	r.mu.Lock()
	defer r.mu.Unlock()
	if rt.isActive || r.openRoutes < routesMin {
		return
	}
	if r.scanner == nil {
		r.scanner, r.lastEtag = feed.NewScanner(r.db, r.source, readTo), readTo
		notify(r.started)
	}
	rt.isActive, rt.after, rt.wakeOn = true, r.lastEtag, wakeNever
	rt.useLocked(readTo)
	r.routes, r.filters = append(r.routes, rt), nil
}

// shortlist brings the router up to date, and returns the route's list of the rows after readTo. If
// the route is not active, the list excludes nothing.
func (rt *route) shortlist(readTo int64) feed.Shortlist {
	if rt == nil {
		return feed.Shortlist{}
	}
	r := rt.router
	r.mu.Lock()
	defer r.mu.Unlock()
	if rt.isActive {
		rt.useLocked(readTo)
		r.scanLocked()
	}
	if !rt.isActive {
		return feed.Shortlist{}
	}
	return r.scanner.Shortlist(rt.after, rt.etags)
}

// watch returns a channel that receives a value when wakeOn selects a row after readTo, or when the
// route is deactivated. The caller must call stopWatching after its wait. If the route is not
// active, watch returns nil and needs no such call.
func (rt *route) watch(readTo int64, wakeOn wakeCondition) <-chan struct{} {
	if rt == nil {
		return nil
	}
	rt.router.mu.Lock()
	defer rt.router.mu.Unlock()
	if !rt.isActive {
		return nil
	}
	select {
	case <-rt.ready: // left over from an earlier wait
	default:
	}
	rt.useLocked(readTo)
	rt.wakeOn = wakeOn
	rt.wakeIfReadyLocked()
	return rt.ready
}

// stopWatching ends the wait that watch has begun.
func (rt *route) stopWatching() {
	rt.router.mu.Lock()
	defer rt.router.mu.Unlock()
	rt.wakeOn = wakeNever
}
