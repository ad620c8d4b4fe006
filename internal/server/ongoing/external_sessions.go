package ongoing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// externalSessions tracks the connections of one open database with other clusters. A session
// continues only while the definition and the rights that allowed it stay the same.
type externalSessions struct {
	nextAttempt sync.Map // time.Time of the next attempt to reconnect, by task key

	mu         sync.Mutex // guards the fields below
	active     map[*externalSession]struct{}
	lastInputs sessionInputs // the inputs at the last call of revalidate
	closed     bool
	running    sync.WaitGroup
}

// externalSession is one connection with another cluster. Its check function returns an error if
// the given state of the cluster no longer allows the session.
type externalSession struct {
	check  func(*state.State) error
	cancel context.CancelCauseFunc
}

// sessionInputs is the part of the cluster's state on which sessions depend. Sessions are
// revalidated only when it changes.
type sessionInputs struct {
	// taskSummary encodes, as a comparable string, whether this node is a member of the database
	// group, and the etag, paused flag and assignment of each replication task.
	taskSummary string
	hubAccesses *state.SecurityTable
}

var (
	errTermsChanged  = errors.New("its definition or its permissions have changed")
	errReplicaClosed = &kindError{FaultKind: fault.Unavailable, Text: "the database is being closed"}
)

// run registers a session and calls exchange with a context that is canceled when check fails. The
// error is never nil.
func (es *externalSessions) run(
	ctx context.Context, s *Service, check func(*state.State) error, exchange func(context.Context) error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	session := &externalSession{check: check, cancel: cancel}
	if err := es.add(session); err != nil {
		return err
	}
	defer es.remove(session)
	// Check again, because revalidate did not see this session if the state changed between the
	// caller's check and add.
	if err := check(s.cluster.State()); err != nil {
		return err
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { cancel(session.watch(ctx, s)) })
	cancel(exchange(ctx))
	return context.Cause(ctx)
}

// watch calls check periodically, and returns when it fails, the server stops or ctx ends. It
// detects the changes that revalidate does not: expired certificates, and the rights of users.
func (session *externalSession) watch(ctx context.Context, s *Service) error {
	ticker := time.NewTicker(sessionCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if err := session.check(s.cluster.State()); err != nil {
				return err
			}
		case <-s.node.Stopping():
			return &replica.ServerClosedError{}
		case <-ctx.Done():
			return nil
		}
	}
}

func (es *externalSessions) add(session *externalSession) error {
	es.mu.Lock()
	defer es.mu.Unlock()
	if err := es.checkCapacityLocked(); err != nil {
		return err
	}
	if es.active == nil {
		es.active = map[*externalSession]struct{}{}
	}
	es.active[session] = struct{}{}
	es.running.Add(1)
	return nil
}

// checkCapacity returns the error that add would return now, if any.
func (es *externalSessions) checkCapacity() error {
	es.mu.Lock()
	defer es.mu.Unlock()
	return es.checkCapacityLocked()
}

func (es *externalSessions) checkCapacityLocked() error {
	switch {
	case es.closed:
		return errReplicaClosed
	case len(es.active) >= externalSessionsMax:
		return &kindError{
			FaultKind: fault.Unavailable,
			Text: fmt.Sprintf("the database has %d connections with other clusters on this node, which is the limit",
				externalSessionsMax),
		}
	}
	return nil
}

func (es *externalSessions) remove(session *externalSession) {
	es.mu.Lock()
	defer es.mu.Unlock()
	delete(es.active, session)
	es.running.Done()
}

// revalidate cancels the sessions that the new state st no longer allows. It runs before the
// request that changed the state gets its response.
func (es *externalSessions) revalidate(st *state.State, d *state.Database, selfTag string) {
	var toCheck []*externalSession
	es.mu.Lock()
	if len(es.active) == 0 {
		es.lastInputs = sessionInputs{}
	} else if inputs := currentSessionInputs(st, d, selfTag); inputs != es.lastInputs {
		es.lastInputs = inputs
		for session := range es.active {
			toCheck = append(toCheck, session)
		}
	}
	es.mu.Unlock()
	for _, session := range toCheck {
		if err := session.check(st); err != nil {
			session.cancel(err)
		}
	}
}

func currentSessionInputs(st *state.State, d *state.Database, selfTag string) sessionInputs {
	var text strings.Builder
	fmt.Fprint(&text, slices.Contains(d.Topology.Members, selfTag))
	for _, def := range d.Ongoing {
		if isExternalKind(def.Kind) {
			t := d.Task(def.Task())
			fmt.Fprintln(&text, def.Etag, t.Paused, t.Mentor, t.Pinned)
		}
	}
	return sessionInputs{taskSummary: text.String(), hubAccesses: st.Security(security.HubAccessKind)}
}

// close ends all sessions, and waits for them.
func (es *externalSessions) close() {
	es.mu.Lock()
	es.closed = true
	for session := range es.active {
		session.cancel(errReplicaClosed)
	}
	es.mu.Unlock()
	es.running.Wait()
}

func isExternalKind(kind string) bool {
	return kind == state.ReplicationKind || kind == state.HubKind || kind == state.SinkKind
}

// linkName returns the name of a task's replication.Link: the task's key in decimal.
func linkName(def state.OngoingTask) string { return strconv.FormatUint(def.Key, 10) }

// ExternalLinks returns the replication links for the tasks of d that replicate with other
// clusters.
func ExternalLinks(d *state.Database) (links []replication.Link) {
	for _, def := range d.Ongoing {
		if link, ok := externalLink(def); ok {
			links = append(links, link)
		}
	}
	return links
}

// externalLink returns the replication link of a task; ok is false for a kind of task that has
// none. A definition that cannot be parsed is assumed to send, so that no tombstone is purged by
// mistake.
func externalLink(def state.OngoingTask) (link replication.Link, ok bool) {
	link = replication.Link{Name: linkName(def), Sends: true}
	switch def.Kind {
	case state.HubKind:
		hub, err := repldef.ParseHub(def.Definition)
		link.IsHub, link.Sends = true, err != nil || hub.Mode.Has(repldef.HubToSink)
	case state.SinkKind:
		sink, err := repldef.ParseSink(def.Definition)
		link.Sends = err != nil || sink.Mode.Has(repldef.SinkToHub)
	}
	return link, isExternalKind(def.Kind)
}

// allowedFlow returns the replication.Flow for one direction of a session, which limits that
// direction to the documents that match paths. Empty paths mean all documents. It returns nil if
// mode does not include the direction, so that nothing is replicated that way.
func allowedFlow(mode, direction repldef.Mode, paths []string) (*replication.Flow, error) {
	if !mode.Has(direction) {
		return nil, nil
	}
	if len(paths) == 0 {
		return &replication.Flow{}, nil
	}
	parsed, err := replication.ParsePaths(paths)
	return &replication.Flow{Paths: parsed}, err
}
