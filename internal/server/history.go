package server

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// Activity is how far a database has come. Rates are differences between two of them.
type Activity struct {
	LastEtag  int64
	Indexed   int64 // documents that its indexes have mapped since it was loaded
	DiskBytes int64
}

// Delivery is how far a subscription has come.
type Delivery struct {
	Delivered int64
	Lag       job.Lag
	LagKnown  bool

	// What Lag was counted for.
	etag     int64
	position string
}

// history has the last minutes of one open database, for those who look after something has happened.
type history struct {
	mu         sync.Mutex // guards what follows
	activity   recent[Activity]
	deliveries map[uint64]*recent[Delivery] // by the IDs of the subscriptions that this node owns
}

// keepHistory samples the open databases until ctx ends.
func (s *Server) keepHistory(ctx context.Context) {
	clock := time.NewTicker(momentEvery)
	defer clock.Stop()
	for {
		select {
		case <-clock.C:
		case <-ctx.Done():
			return
		}
		s.sampleHistory()
	}
}

func (s *Server) sampleHistory() {
	now := s.now()
	for _, db := range s.OpenDatabases() {
		if u := s.openUnitNamed(db.Name()); u != nil {
			u.sample(s, now)
		}
	}
}

// openUnitNamed is openUnit for the database that has a name now.
func (s *Server) openUnitNamed(name string) *unit {
	if d, ok := s.cluster.State().Database(name); ok {
		return s.openUnit(d)
	}
	return nil
}

// sample adds to the history. A database that has failed or closes gets a gap: why is told elsewhere.
func (u *unit) sample(s *Server, now time.Time) {
	v, err := u.viewSubscriptions(s)
	if err != nil {
		return
	}
	a := Activity{Indexed: u.db.Indexes().Mapped()}
	err = u.db.View(func(tx *storage.ReadTx) (err error) {
		a.LastEtag, err = u.db.Store().Documents().LastEtag(tx)
		return err
	})
	if err != nil {
		return
	}
	a.DiskBytes = u.db.DiskBytes()
	u.history.add(now, a, v.deliveries(a.LastEtag, now.Add(historyLagTimeMax)))
}

// deliveries reads those of the subscriptions that this node owns. After until it counts no more lag.
func (v *subscriptionView) deliveries(etag int64, until time.Time) map[uint64]Delivery {
	all := map[uint64]Delivery{}
	for _, def := range v.record.Subscriptions {
		t := v.task(def)
		if t.Owner.Tag != v.server.NodeTag() {
			continue
		}
		d := Delivery{Delivered: t.Progress.Processed, etag: etag, position: t.Progress.Position}
		if was := v.unit.history.lastDelivery(def.ID); was.hasLagOf(d) {
			d = was
		} else if !v.server.now().After(until) {
			if lag := v.unit.jobs.WithLag(t).Lag; lag != nil {
				d.Lag, d.LagKnown = *lag, true
			}
		}
		all[def.ID] = d
	}
	return all
}

// hasLagOf says whether counting again would give the same: nothing has moved, or only beyond where counting stops.
func (d Delivery) hasLagOf(next Delivery) bool {
	return d.LagKnown && d.Delivered == next.Delivered && d.position == next.position && (d.etag == next.etag || d.Lag.More)
}

func (h *history) lastDelivery(id uint64) (d Delivery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.deliveries[id]; r != nil {
		d, _ = r.newest()
	}
	return d
}

// add notes one round of samples. Subscriptions that are not among them were deleted or have moved, and are forgotten.
func (h *history) add(at time.Time, a Activity, deliveries map[uint64]Delivery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.activity.add(at, a)
	kept := make(map[uint64]*recent[Delivery], len(deliveries))
	for id, d := range deliveries {
		if kept[id] = h.deliveries[id]; kept[id] == nil {
			kept[id] = &recent[Delivery]{}
		}
		kept[id].add(at, d)
	}
	h.deliveries = kept
}

func (h *history) of(def state.Subscription) []Sample[Delivery] {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.deliveries[def.ID]; r != nil {
		return r.samples()
	}
	return nil
}

// ActivityHistory returns the last five minutes of a database on this node, oldest first. It is empty unless the database is open and the server has a Machine.
func (s *Server) ActivityHistory(database string) []Sample[Activity] {
	u := s.openUnitNamed(database)
	if u == nil {
		return nil
	}
	u.history.mu.Lock()
	defer u.history.mu.Unlock()
	return u.history.activity.samples()
}

// DeliveryHistory returns the last five minutes of a subscription as its owner has them, oldest first, and the tag of that node. Without an owner both are empty.
// Errors: those of FindSubscriptions, *OwnerUnreachedError.
func (s *Server) DeliveryHistory(ctx context.Context, database string, ref SubscriptionRef) (list []Sample[Delivery], owner string, err error) {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, "", err
	}
	def, err := ref.find(v.record)
	if err != nil {
		return nil, "", err
	}
	one := Subscription{Subscription: def, Status: v.task(def)}
	answers, errs := v.askOwners(ctx, []Subscription{one}, workersQuestion{History: true})
	return answers[0].History, one.Status.Owner.Tag, errs[0]
}
