package dbsettings

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// CheckSwitch returns a *state.UnsafeSwitchError if replacing the settings of d would stop the
// database.
func (s *Service) CheckSwitch(ctx context.Context, d *state.Database, settings map[string]string) error {
	refusal := s.findObstacle(ctx, d, settings)
	if refusal == nil {
		return nil
	}
	// If it is this node that is cut off, the client should try another one.
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	if err := s.cluster.Barrier(ctx); err != nil {
		return err
	}
	return refusal
}

// StartWarnings returns a warning if a new or restored database accepts no writes, because its
// guarantees need nodes that are down. It also suits an available database that has got a replica.
func (s *Service) StartWarnings(ctx context.Context, name string) []string {
	d, exists := s.cluster.State().Database(name)
	if !exists {
		return nil
	}
	plain := *d
	plain.Settings, plain.StrictSince = nil, 0
	obstacle := s.findObstacle(ctx, &plain, d.Settings)
	if obstacle == nil {
		return nil
	}
	return []string{fmt.Sprintf("database %q accepts no writes while it is down on node %s, because %s is %s: "+
		"start the nodes that are down, or remove their replicas",
		d.Name, strings.Join(obstacle.Nodes, " and "), obstacle.Setting, obstacle.Value)}
}

// findObstacle returns why replacing the settings of d would stop the database, or nil. A switch to
// strict consistency waits for every replica, including those that are being deleted, and the write
// concern Majority waits for most of them.
func (s *Service) findObstacle(ctx context.Context, d *state.Database, settings map[string]string) *state.UnsafeSwitchError {
	next := *d
	next.Settings = settings
	quorum := s.node.GroupQuorum(&next)
	selectsStrict := state.Guarantees(settings)[state.ConsistencyModeSetting] == state.StrictMode
	waitedForMajority := !d.IsStrict() && s.node.GroupQuorum(d).WaitForMajority

	refusal := &state.UnsafeSwitchError{Database: d.Name}
	tolerated := 0
	switch {
	case selectsStrict && !d.IsStrict():
		tags := d.Topology.Nodes()
		for _, leaving := range d.Topology.Leaving {
			tags = append(tags, leaving.Tag)
		}
		refusal.Setting, refusal.Value = state.ConsistencyModeSetting, state.StrictMode
		refusal.Nodes = s.downNodes(ctx, d, tags)
	case !selectsStrict && quorum.WaitForMajority && !waitedForMajority:
		refusal.Setting, refusal.Value = state.WriteConcernSetting, state.MajorityWriteConcern
		if d.IsStrict() {
			refusal.Setting, refusal.Value = state.ConsistencyModeSetting, state.AvailableMode
		}
		refusal.Nodes = s.downNodes(ctx, d, quorum.Tags)
		tolerated = len(quorum.Tags) - quorum.AcksNeeded
	}
	if len(refusal.Nodes) <= tolerated {
		return nil
	}
	return refusal
}

// downNodes returns those of the given nodes that do not respond, or that have failed to load d. It
// opens a new connection to each, because a node that has just been killed or paused still looks
// connected.
func (s *Service) downNodes(ctx context.Context, d *state.Database, tags []string) []string {
	down := make([]string, len(tags))
	var pings sync.WaitGroup
	for i, tag := range tags {
		switch node, exists := s.cluster.State().Node(tag); {
		case !exists || d.Topology.Demotions[tag].Status == state.StatusFaulted:
			down[i] = tag
		case tag != s.cluster.Tag():
			pings.Go(func() {
				if _, err := s.cluster.Ping(ctx, node); err != nil {
					down[i] = tag
				}
			})
		}
	}
	pings.Wait()
	slices.Sort(down)
	return slices.DeleteFunc(down, func(tag string) bool { return tag == "" })
}
