package server

import (
	"context"
	"errors"
	"iter"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/integrity"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// Integrity returns the service that scrubs, heals and compares replicas.
func (s *Server) Integrity() *integrity.Service { return s.integrity }

func newIntegrity(s *Server) *integrity.Service {
	return integrity.New(integrity.Options{
		Node: integrityNode{s}, Config: s.config.Integrity, Cluster: s.cluster, Now: s.now, Logger: s.log,
		Replicas:     newReplicaSource(s, func(r *localReplica) *replica.Replica { return &r.Replica }),
		Events:       s.events,
		Sampler:      s.sampler,
		FS:           s.fs,
		SystemDir:    s.layout.system(),
		SchedulePath: s.layout.scrub(),
	})
}

// integrityNode implements integrity.Node.
type integrityNode struct{ *Server }

func (n integrityNode) States() iter.Seq2[*replica.Replica, replica.State] {
	return func(yield func(*replica.Replica, replica.State) bool) {
		for r := range n.replicas.Load().settledReplicas() {
			if !yield(&r.Replica, r.state(n.Server)) {
				return
			}
		}
	}
}

func (n integrityNode) State(r *replica.Replica) replica.State {
	current, ok := n.replicas.Load().find(r.Record.Name)
	if !ok || &current.Replica != r {
		return replica.State{Condition: replica.Stuck, Cause: &database.ClosedError{Name: r.Record.Name}}
	}
	return current.state(n.Server)
}

func (n integrityNode) Discard(ctx context.Context, r *replica.Replica) (dir string, err error) {
	name := r.Record.Name
	busy := &replica.NotServingError{Name: name, State: n.State(r)}
	if busy.Condition != replica.Damaged { // It may have been reloaded, and have taken writes since.
		return "", errors.New("the replica has been opened again")
	}
	err = n.runOffline(ctx, name, busy, func(_ context.Context, o database.Options) (err error) {
		if o.GroupID != r.Record.ID {
			return &state.DatabaseMissingError{Name: name}
		}
		var key []byte
		if r.Record.Encrypted {
			if key, err = vfs.ReadFile(n.fs, path.Join(o.Dir, keyring.FileName)); err != nil {
				return err
			}
		}
		// After a crash between the following steps, the replica is refilled as if it had lost its files.
		if dir, err = n.moveReplicaAside(name); err != nil {
			return err
		}
		if err := replica.BeginRefillAfterDamage(n.fs, o.Dir); err != nil || key == nil {
			return err
		}
		return vfs.WriteFileDurable(n.fs, path.Join(o.Dir, keyring.FileName), key)
	})
	return dir, err
}
