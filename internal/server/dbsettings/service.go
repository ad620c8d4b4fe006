package dbsettings

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// Propose commits a command, and returns when this node has begun to act on it.
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
	// Record returns the record of a database after catching up with the leader, if there is one.
	Record(ctx context.Context, database string) (*state.Database, error)
	// GroupQuorum returns the write quorum of a database, counting all its replicas.
	GroupQuorum(d *state.Database) replication.Quorum
}

// Service changes the settings of databases.
type Service struct {
	node    Node
	cluster *cluster.Cluster
	timeout time.Duration
	// turn orders this node's updates after a conflict, so that they do not keep conflicting, and all of
	// them while the cluster version ignores their etags. Its capacity is 1.
	turn chan struct{}
}

// New returns a Service. timeout limits each of its operations.
func New(node Node, c *cluster.Cluster, timeout time.Duration) *Service {
	return &Service{node: node, cluster: c, timeout: timeout, turn: make(chan struct{}, 1)}
}

// Request identifies a change of settings.
type Request struct {
	Database string
	ID       string // a retry with the same ID has no further effect; may be empty
	Expected uint64 // the etag that the record must have; 0 means any
	Force    bool   // skips CheckSwitch
}

// Put replaces the settings of a database with those in a JSON object, but keeps the guarantees that
// the object does not name. A null value removes a setting. Guarantees apply immediately, and other
// settings the next time that the database is opened.
func (s *Service) Put(ctx context.Context, req Request, object json.RawMessage) error {
	return s.update(ctx, req, func(d *state.Database) (map[string]string, error) { return keepGuarantees(d, object) })
}

// Merge changes the given settings of a database, and keeps all others.
func (s *Service) Merge(ctx context.Context, req Request, changes map[string]string) error {
	return s.update(ctx, req, func(d *state.Database) (map[string]string, error) { return d.SettingsWith(changes), nil })
}

// update stores the settings that derive computes from the current record. If the record changes in
// between, update starts over. Only the timeout limits the attempts, because a request without an
// etag does not expect a conflict, and each conflict means that another request has succeeded.
func (s *Service) update(ctx context.Context, req Request, derive func(*state.Database) (map[string]string, error)) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	if s.cluster.State().ChecksRecordEtags() {
		if err := s.tryUpdate(ctx, req, derive); !req.retriesAfter(err) {
			return err
		}
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return fault.Errorf(fault.Unavailable, "wait for another change of settings: %w", ctx.Err())
	}
	for {
		if err := s.tryUpdate(ctx, req, derive); !req.retriesAfter(err) {
			return err
		}
	}
}

func (r Request) retriesAfter(err error) bool {
	_, isConflict := errors.AsType[*state.RecordConflictError](err)
	return isConflict && r.Expected == 0
}

func (s *Service) tryUpdate(ctx context.Context, req Request, derive func(*state.Database) (map[string]string, error)) error {
	d, err := s.node.Record(ctx, req.Database)
	if err != nil {
		return err
	}
	settings, err := derive(d)
	if err != nil {
		return err
	}
	if _, isRetry := s.cluster.State().RequestResult(req.ID); !isRetry {
		if err := s.check(ctx, req, d, settings); err != nil {
			return err
		}
	}
	_, err = s.node.Propose(ctx, req.ID, state.PutSettings{Name: d.Name, Settings: state.MustMarshal(settings), Expected: d.Etag})
	return err
}

func (s *Service) check(ctx context.Context, req Request, d *state.Database, settings map[string]string) error {
	if err := d.CheckEtag(req.Expected); err != nil || req.Force {
		return err
	}
	return s.CheckSwitch(ctx, d, settings)
}

// PrepareRecord applies the rules of Put to the property Settings of a record that is to replace d,
// and returns the record to propose. The proposal must be conditional on the etag of d.
func (s *Service) PrepareRecord(ctx context.Context, req Request, d *state.Database, record json.RawMessage) (json.RawMessage, error) {
	var properties map[string]json.RawMessage
	if len(record) > 0 {
		if err := json.Unmarshal(record, &properties); err != nil {
			return nil, &state.InvalidCommandError{Field: "Record", Reason: "expected a JSON object"}
		}
	}
	settings, err := keepGuarantees(d, properties["Settings"])
	if err != nil {
		return nil, err
	}
	if err := s.check(ctx, req, d, settings); err != nil {
		return nil, err
	}
	if len(state.Guarantees(d.Settings)) == 0 {
		return record, nil
	}
	if properties == nil {
		properties = map[string]json.RawMessage{}
	}
	properties["Settings"] = state.MustMarshal(settings)
	return state.MustMarshal(properties), nil
}

// keepGuarantees returns the settings in a JSON object, which may be missing or null, together with
// the guarantees of d that the object does not name.
func keepGuarantees(d *state.Database, object json.RawMessage) (map[string]string, error) {
	if len(object) == 0 || string(object) == "null" {
		object = json.RawMessage(`{}`)
	}
	settings, err := state.ParseSettings(object)
	if err != nil {
		return nil, &state.InvalidCommandError{Field: "Settings", Reason: err.Error()}
	}
	var properties map[string]json.RawMessage // Unlike settings, it includes the null values.
	_ = json.Unmarshal(object, &properties)   // ParseSettings has accepted the object.
	isNamed := map[string]bool{}
	for key := range properties {
		isNamed[unicode15.ToLower(key)] = true
	}
	for key, value := range d.Settings {
		if state.IsGuaranteeSetting(key) && !isNamed[unicode15.ToLower(key)] {
			settings[key] = value
		}
	}
	return settings, nil
}
