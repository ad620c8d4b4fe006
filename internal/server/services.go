package server

import (
	"context"
	"encoding/json"
	"iter"
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/constraint"
	"github.com/rookerydb/rookery/internal/server/dbsettings"
	"github.com/rookerydb/rookery/internal/server/integrity"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/advisor"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/readiness"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/strict"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// SyncStrict waits until this node's replica of a strict database has every write that was
// acknowledged before the call. It does nothing for another database.
func (s *Server) SyncStrict(ctx context.Context, name string) error {
	if d, ok := s.cluster.State().Database(name); !ok || !d.IsStrict() {
		return nil
	}
	rep, err := newReplicaSource(s, func(r *localReplica) *strict.Replica { return r.strict }).Await(ctx, name)
	if err != nil {
		return err
	}
	return rep.Sync(ctx)
}

// Constraints returns the unique constraints of this node's replica of a database.
func (s *Server) Constraints(ctx context.Context, name string) (*constraint.Replica, error) {
	return newReplicaSource(s, func(r *localReplica) *constraint.Replica { return r.constraints }).Await(ctx, name)
}

// ClusterTx returns the service for cluster-wide transactions and compare-exchange values.
func (s *Server) ClusterTx() *clustertx.Service { return s.clusterTx }

// Subscriptions returns the service for subscriptions.
func (s *Server) Subscriptions() *subscriptions.Service { return s.subscriptions }

// Membership returns the service that adds, drains and removes nodes.
func (s *Server) Membership() *membership.Service { return s.membership }

// DatabaseSettings returns the service that changes the settings of databases.
func (s *Server) DatabaseSettings() *dbsettings.Service { return s.dbSettings }

// Advisor returns the service that finds indexes to delete.
func (s *Server) Advisor() *advisor.Service { return s.advisor }

// Backups returns the service for backups and restores.
func (s *Server) Backups() *backups.Service { return s.backups }

// Ongoing returns the service for ETL, queue sinks, external replication and connection strings.
func (s *Server) Ongoing() *ongoing.Service { return s.ongoing }

// Monitor returns the service that reports the health of the node and the cluster.
func (s *Server) Monitor() *monitor.Service { return s.monitor }

// newServices creates the services. s.cluster, s.events and, on a secured node, s.security must
// already be open.
func (s *Server) newServices(o Options) {
	node := serviceNode{s}
	s.sampler = sampler.New(sampler.Options{
		Replicas: newReplicaSource(s, func(r *localReplica) *replica.Replica { return &r.Replica }).All(),
		Now:      s.now,
	})
	// Local backup targets are on the real disk even if the databases are in memory, and a slow
	// target must not count as a disk stall of the node. Targets therefore use o.FS instead of
	// s.fs.
	targets := objstore.Options{
		FS: o.FS, LocalRoot: s.config.Backup.LocalRoot, Programs: s.config.Backup.AllowedPrograms,
		Secrets: s, Connect: o.OpenTarget, Policy: s.config.EgressPolicy,
	}
	s.diagnosis = s.newDiagnosis(o)
	s.taskConfig = taskconfig.New(taskconfig.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Security: s.security, Targets: targets, Random: s.cryptoRand,
	})
	s.clusterTx = clustertx.New(clustertx.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Now: s.now, Logger: s.log,
		Replicas: newReplicaSource(s, func(r *localReplica) *clustertx.Replica { return r.clusterTx }),
		Executor: s.executor,
	})
	s.subscriptions = subscriptions.New(subscriptions.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Security: s.security, Now: s.now, Logger: s.log,
		Replicas:   newReplicaSource(s, func(r *localReplica) *subscriptions.Replica { return r.subscriptions }),
		Metrics:    s.sampler.History,
		TaskConfig: s.taskConfig,
	})
	s.membership = membership.New(membership.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Security: s.security, Now: s.now, Logger: s.log,
		Replicas:             newReplicaSource(s, func(r *localReplica) *replica.Replica { return &r.Replica }),
		Events:               s.events,
		HeartbeatIdleTimeout: heartbeatIdleElections * s.config.Cluster.ElectionTimeout,
	})
	s.dbSettings = dbsettings.New(node, s.cluster, s.config.Cluster.OperationTimeout)
	s.readiness = readiness.New(readinessNode{Server: s, caughtUp: map[string]bool{}}, s.now)
	s.backups = backups.New(backups.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Security: s.security, Now: s.now, Logger: s.log,
		Replicas:     newReplicaSource(s, func(r *localReplica) *backups.Replica { return r.backups }),
		TaskConfig:   s.taskConfig,
		Settings:     s.dbSettings,
		Targets:      targets,
		FS:           s.fs,
		DatabasesDir: s.layout.databases(),
		Keyring:      s.keys,
		Memory:       s.memory,
		PageMemory:   s.pageMemory,
		Profile:      s.memoryProfile,
		Executor:     s.executor,
		Operations:   s.operations,
		Events:       s.events,
		Random:       s.cryptoRand,
	})
	s.advisor = newAdvisor(s)
	s.integrity = newIntegrity(s)
	s.sampler.AddSource(sampler.Source{Name: "cluster-wide transactions", Read: s.clusterTx.ReadMetrics})
	s.sampler.AddDatabaseSource(s.backups.MetricsSource())
	if s.security != nil {
		s.sampler.AddSource(sampler.Source{Name: "certificates", Read: s.security.ReadMetrics})
	}
	s.ongoing = ongoing.New(ongoing.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Security: s.security, Now: s.now, Logger: s.log,
		Replicas:   newReplicaSource(s, func(r *localReplica) *ongoing.Replica { return r.ongoing.Load() }),
		TaskConfig: s.taskConfig,
		Targets:    targets,
		Drivers:    o.Drivers,
		Consumers:  o.Consumers,
		Scripts:    s.scripts,
		Events:     s.events,
	})
	s.monitor = monitor.New(monitor.Options{
		Node: node, Config: s.config, Cluster: s.cluster, Now: s.now, Logger: s.log,
		Replicas:     newReplicaSource(s, func(r *localReplica) *replica.Replica { return &r.Replica }),
		SystemDir:    s.layout.system(),
		Problems:     s.backups,
		Events:       s.events,
		Disk:         s.disk,
		Sampler:      s.sampler,
		Machine:      o.Machine,
		Profile:      s.memoryProfile,
		Budget:       s.memory,
		PageMemory:   s.pageMemory,
		ReportAgeMax: s.membership.ObserverOptions().ReportAgeMax(),
		Version:      s.version,
		StartedAt:    s.startedAt,
		OmitProcess:  o.OmitProcessMetrics,
	})
	s.alerts = s.newAlerts(o)
	close(s.servicesReady)
}

// peerServices returns the handlers for connections from other nodes, by the name that the other
// node dials. Each is a transport.Service, which is not the same as the services that newServices
// creates. The handlers of package cluster itself are not included.
//
// A node that runs on a copy of another cluster node's data directory is normally refused.
// AllowFromCopies and AllowToCopies make an exception, so that such a node can still hand over its
// writes: this node accepts its changes, and fetches the content of its attachments.
func (s *Server) peerServices() map[string]transport.Service {
	// The cluster accepts connections before newServices has created s.membership and the other
	// services. whenReady delays a handler that uses them until they exist.
	whenReady := func(run func(context.Context, *transport.Conn)) transport.Service {
		return transport.Service{Run: func(ctx context.Context, conn *transport.Conn) {
			select {
			case <-s.servicesReady:
				run(ctx, conn)
			case <-ctx.Done():
			}
		}}
	}
	return map[string]transport.Service{
		replication.ChangesService: {Run: s.receiveChanges, AllowFromCopies: true},
		replication.ContentService: {Run: s.sendAttachmentContent, AllowToCopies: true},
		replication.StagingService: {Run: s.stageAttachment},
		positionService:            {Run: s.sendPosition},
		keyService:                 {Run: s.sendKey},

		filesService: whenReady(s.serveFilesRequest),
		membership.DrainService: whenReady(func(ctx context.Context, conn *transport.Conn) {
			s.membership.ServeDrainProgress(ctx, conn)
		}),
		subscriptions.WorkersService: whenReady(func(_ context.Context, conn *transport.Conn) {
			s.subscriptions.ServeWorkers(conn)
		}),
		subscriptions.WorkerPortService: whenReady(func(_ context.Context, conn *transport.Conn) {
			s.subscriptions.ServeWorkerPort(conn)
		}),
		diagnosis.PeerService: whenReady(func(ctx context.Context, conn *transport.Conn) {
			s.diagnosis.ServePeer(ctx, conn)
		}),
		backups.PeerService: whenReady(func(ctx context.Context, conn *transport.Conn) {
			s.backups.ServePeer(ctx, conn)
		}),
		integrity.IntactService: whenReady(func(ctx context.Context, conn *transport.Conn) {
			s.integrity.ServeIntact(ctx, conn)
		}),
		integrity.VerifyService: whenReady(func(ctx context.Context, conn *transport.Conn) {
			s.integrity.ServeVerify(ctx, conn)
		}),
		advisor.UsageService: whenReady(func(_ context.Context, conn *transport.Conn) {
			s.advisor.ServeUsage(conn)
		}),
		ongoing.SinksService: whenReady(func(_ context.Context, conn *transport.Conn) {
			s.ongoing.ServeSinks(conn)
		}),
	}
}

// serviceNode implements the Node interfaces of all services. In addition to the exported methods
// of Server, it has the methods that only services may call. The interfaces document them.
type serviceNode struct{ *Server }

func (n serviceNode) Context() context.Context { return n.ctx }

func (n serviceNode) Go(work func(context.Context)) { n.loops.Go(func() { work(n.ctx) }) }

func (n serviceNode) NewRand() *rand.Rand { return n.newRand() }

func (n serviceNode) HasVersion(version int) bool { return n.supportsClusterVersion(version) }

func (n serviceNode) Requests() uint64 { return n.requests.Load() }

func (n serviceNode) CatchUps() []gossip.CatchUp { return n.catchUpStatuses() }

func (n serviceNode) AlertReport() []gossip.Alert { return n.alerts.Report() }

func (n serviceNode) DatabaseKey(d *state.Database) (*secret.Sealed, error) { return n.databaseKey(d) }

func (n serviceNode) GroupQuorum(d *state.Database) replication.Quorum {
	return writeQuorum(n.config, d, "")
}

func (n serviceNode) DatabaseOptions(ctx context.Context, record *state.Database) (database.Options, error) {
	return n.databaseOptions(ctx, record)
}

func (n serviceNode) DatabaseAt(ctx context.Context, name string, index uint64) (*database.DB, error) {
	return n.clusterTx.DatabaseAt(ctx, name, index)
}

func (n serviceNode) CheckEncryption(ctx context.Context, name string) error {
	_, err := n.checkEncryption(ctx, name, json.RawMessage(`{"Encrypted":true}`))
	return err
}

func (n serviceNode) AwaitRemoval(ctx context.Context, name string) error {
	return n.awaitRemoval(ctx, name)
}

func (n serviceNode) AwaitLoad(ctx context.Context, name string) error {
	_, err := n.awaitSettled(ctx, name)
	return err
}

func (n serviceNode) DeadLetters(d *state.Database, task job.TaskStatus) *int64 {
	def, ok := d.OngoingTaskByName(task.Task.Name)
	if !ok {
		return nil
	}
	return n.ongoing.Describe(d, def, task).Details.DeadLetters
}

// replicaSource is a replica.Source that returns one service's part of each local replica.
type replicaSource[T any] struct {
	server *Server
	part   func(*localReplica) *T
}

func newReplicaSource[T any](s *Server, part func(*localReplica) *T) replica.Source[*T] {
	return &replicaSource[T]{server: s, part: part}
}

func (src *replicaSource[T]) Await(ctx context.Context, name string) (*T, error) {
	r, err := src.server.awaitSettled(ctx, name)
	if err != nil {
		return nil, err
	}
	if r.err != nil {
		return nil, r.err
	}
	return src.part(r), nil
}

func (src *replicaSource[T]) Find(name, id string) *T {
	if r := src.server.findOpenReplica(name, id); r != nil {
		return src.part(r)
	}
	return nil
}

func (src *replicaSource[T]) All() iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for r := range src.server.replicas.Load().settledReplicas() {
			if r.DB != nil && !yield(src.part(r)) {
				return
			}
		}
	}
}
