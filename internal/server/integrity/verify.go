package integrity

import (
	"context"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/antientropy"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// VerifyService is the peer service through which a node compares its replica with another one.
const VerifyService = "verify"

// summaryName is the file in a database's directory with the summary of the last comparison.
const summaryName = "verified"

// VerifyRequest holds the arguments of Service.Verify.
type VerifyRequest struct {
	Database   string
	Repair     bool
	AfterRange func(documents int64) error // see antientropy.Options; may be nil
}

// peerResponse is the response of VerifyService.
type peerResponse struct {
	antientropy.Response
	Error string `json:",omitempty"`
}

// Verify compares the members of a database's group. It fails unless all of them are serving.
func (s *Service) Verify(ctx context.Context, request VerifyRequest) (*antientropy.Report, error) {
	r, err := s.opts.Replicas.Await(ctx, request.Database)
	if err != nil {
		return nil, err
	}
	if !r.IsVerifying.CompareAndSwap(false, true) {
		return nil, fault.Errorf(fault.Conflict, "this node is already comparing the replicas of database %q", r.Record.Name)
	}
	defer r.IsVerifying.Store(false)
	o := antientropy.Options{Repair: request.Repair, Now: s.opts.Now, AfterRange: request.AfterRange}
	if o.AfterRange == nil {
		o.AfterRange = func(int64) error { return nil }
	}
	for _, tag := range slices.Sorted(slices.Values(r.LatestRecord().Topology.Members)) {
		member, disconnect, err := s.connect(ctx, r, tag)
		if err != nil {
			return nil, fault.Errorf(fault.Unavailable, "connect to the replica on node %s: %w", tag, err)
		}
		defer disconnect()
		o.Replicas = append(o.Replicas, member)
	}
	report, err := antientropy.Verify(ctx, o)
	if err == nil && report.Different+report.Repaired > 0 {
		s.warn(r.Record.Name, "The replicas of %s were compared: differences found %d, repaired %d",
			r.Record.Name, report.Different+report.Repaired, report.Repaired)
	}
	return report, err
}

func (s *Service) connect(
	ctx context.Context, r *replica.Replica, tag string,
) (member antientropy.Replica, disconnect func(), err error) {
	member.Tag = tag
	if tag == s.opts.Cluster.Tag() {
		member.Call = func(ctx context.Context, request antientropy.Request) (antientropy.Response, error) {
			return s.serve(ctx, r, request)
		}
		return member, func() {}, nil
	}
	conn, err := r.Links.DialCalls(ctx, tag, VerifyService)
	if err != nil {
		return member, nil, err
	}
	member.Call = func(ctx context.Context, request antientropy.Request) (antientropy.Response, error) {
		var response peerResponse
		if err := conn.Call(ctx, request, &response); err != nil {
			response.Error = "the connection has failed: " + err.Error()
		}
		if response.Error != "" {
			return response.Response, fault.Errorf(fault.Unavailable, "%s", response.Error)
		}
		return response.Response, nil
	}
	return member, conn.Close, nil
}

// ServeVerify handles a connection to VerifyService.
func (s *Service) ServeVerify(ctx context.Context, rawConn *transport.Conn) {
	open, err := replication.ReadOpenRequest(rawConn)
	if err != nil {
		return
	}
	r := s.opts.Replicas.Find(open.Database, open.GroupID)
	if r == nil {
		replication.Refuse(rawConn, fault.Errorf(fault.Unavailable, "the database is not open there"))
		return
	}
	conn, err := r.Links.AcceptCalls(rawConn, open)
	if err != nil {
		return
	}
	defer conn.Close()
	for err == nil {
		var request antientropy.Request
		if conn.Receive(&request) != nil {
			return
		}
		var response peerResponse
		if response.Response, err = s.serve(ctx, r, request); err != nil {
			response.Error = err.Error()
		}
		err = conn.Send(response)
	}
}

func (s *Service) serve(ctx context.Context, r *replica.Replica, request antientropy.Request) (antientropy.Response, error) {
	if state := s.opts.Node.State(r); state.Condition != replica.Serving {
		return antientropy.Response{}, fault.Errorf(fault.Unavailable, "the replica has the state %s: %v", state.Condition, state.Cause)
	}
	account := r.DB.Memory().Open(memory.Holder{Kind: memory.Job, Database: r.Record.Name, Name: "verification"})
	defer account.Close()
	handler := antientropy.Handler{DB: r.DB, AwaitDelivery: r.Links.AwaitDelivery}
	handler.SaveSummary = func(summary antientropy.Summary) {
		s.saveJSON(path.Join(r.DB.Dir(), summaryName), summary)
		s.summaryCount.Add(1)
	}
	return handler.Serve(memory.NewContext(ctx, account), request)
}

func (s *Service) loadSummary(r *replica.Replica) (summary antientropy.Summary) {
	s.loadJSON(path.Join(r.DB.Dir(), summaryName), &summary)
	return summary
}

// Status describes the replica of a database on this node.
type Status struct {
	State replica.Condition
	Cause string               `json:",omitempty"`
	Last  *antientropy.Summary // the last comparison; nil if there was none
}

// Status returns the status of the replica of a database.
func (s *Service) Status(ctx context.Context, database string) (Status, error) {
	r, err := s.opts.Replicas.Await(ctx, database)
	if err != nil {
		return Status{}, err
	}
	state := s.opts.Node.State(r)
	status := Status{State: state.Condition}
	if state.Cause != nil {
		status.Cause = state.Cause.Error()
	}
	if summary := s.loadSummary(r); !summary.EndedAt.IsZero() {
		status.Last = &summary
	}
	return status, nil
}

// differencesReader reads the summaries again only after one has been saved.
func (s *Service) differencesReader() sampler.ReadFunc {
	differences := map[string]int64{} // by the ID of the replica
	var readCount int64
	return func(out *metrics.Snapshot) {
		if count := s.summaryCount.Load(); count != readCount {
			readCount = count
			clear(differences)
		}
		for r := range s.opts.Replicas.All() {
			if len(r.LatestRecord().Topology.Members) < 2 {
				continue
			}
			n, isRead := differences[r.DB.ID()]
			if !isRead {
				n = s.loadSummary(r).Different
				differences[r.DB.ID()] = n
			}
			if n > 0 {
				out.AddValue(metrics.ReplicaDifferences, metrics.Labels{r.Record.Name}, float64(n))
			}
		}
	}
}
