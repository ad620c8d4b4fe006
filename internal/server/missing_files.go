package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// The cluster state does not say whether a node has already created the files of a replica. So the
// node saves the replica's ID outside the Databases directory once the files exist. A replica
// without files is new unless its ID was saved. See ADR 0134.

// checkFiles reports whether the replica's files have existed and are now missing. It returns a
// *replica.FilesMissingError if no other replica can refill them. It must run before anything,
// including an encryption key, is written to the database's directory.
func (r *localReplica) checkFiles(ctx context.Context, s *Server) (missing bool, err error) {
	dir := s.layout.database(r.Record.Name)
	names, err := s.fs.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("list the database's files: %w", err)
	}
	if slices.ContainsFunc(names, isStorageFile) {
		return false, nil
	}
	if saved, err := r.isIDSaved(s); !saved {
		return false, err
	}
	if r.mayBeRefilled(ctx, s) {
		return true, nil
	}
	return true, &replica.FilesMissingError{Dir: dir, IDFile: s.layout.replicaID(r.Record.Name)}
}

// filesService is the peer service through which a node asks whether another node still has the
// files of a database. The request is the database's name, and the response is a boolean.
const filesService = "replica-files"

// mayBeRefilled reports whether another replica has its files. If there are others but none
// responds, it assumes so, because an isolated node must accept writes. If all have lost their
// files, the next node that starts therefore notices it.
func (r *localReplica) mayBeRefilled(ctx context.Context, s *Server) bool {
	var silent, lost int
	// A promotable does not count, because it has never had all the data.
	topology := &r.LatestRecord().Topology
	for _, tag := range slices.Concat(topology.Members, topology.Rehabs) {
		if tag == s.NodeTag() {
			continue
		}
		var hasFiles bool
		callCtx, cancel := context.WithTimeout(ctx, filesRequestTimeout)
		err := noderpc.Call(callCtx, s.cluster, noderpc.Endpoint{Tag: tag, Service: filesService}, r.Record.Name, &hasFiles)
		cancel()
		switch {
		case err != nil:
			silent++
		case hasFiles:
			return true
		default:
			lost++
		}
	}
	return silent > 0 && lost == 0
}

// serveFilesRequest handles a connection to filesService. It does not wait for the database to
// open, because the replica may be waiting for the requester. Files that await a refill do not
// count.
func (s *Server) serveFilesRequest(_ context.Context, conn *transport.Conn) {
	noderpc.Serve(conn, func(name string) (hasFiles, ok bool) {
		d, ok := s.cluster.State().Database(name)
		if !ok {
			return false, false
		}
		if r := s.findOpenReplica(d.Name, d.ID); r != nil {
			return !r.Refill.IsPending(), true
		}
		names, err := s.fs.List(s.layout.database(d.Name))
		hasFiles = slices.ContainsFunc(names, isStorageFile) && !slices.Contains(names, replica.RefillMarkerName)
		return hasFiles, err == nil || errors.Is(err, fs.ErrNotExist)
	})
}

// isStorageFile reports whether name is the data file, a header, or the marker of a compaction that
// is replacing them. If one of them exists, package storage decides whether the files are complete.
// Other entries prove nothing: an empty volume may have a lost+found directory.
func isStorageFile(name string) bool {
	return name == storage.DataFileName || name == "header.one" || name == "header.two" || name == "swap"
}

func (r *localReplica) isPromotable(s *Server) bool {
	return slices.Contains(r.LatestRecord().Topology.Promotables, s.NodeTag())
}

// reportRefill warns that the replica was created again because its files were missing.
func (r *localReplica) reportRefill(s *Server) {
	if r.Refill.IsAfterDamage() {
		return // Package integrity reports that.
	}
	name, tag := r.Record.Name, s.NodeTag()
	s.log.Warn("database files are missing, refilling from other replicas", "db", name, "dir", s.layout.database(name))
	s.events.Add(eventlog.Event{
		Kind: eventlog.ReplicaEvent, Severity: eventlog.Warning, Node: tag, Database: name,
		Text: fmt.Sprintf("The files of %s are missing on node %s: it starts empty, and the other replicas refill it", name, tag),
	})
}

func (r *localReplica) replicaID(s *Server) string {
	node, _ := s.cluster.State().Node(s.NodeTag())
	return r.Record.ReplicaID(node)
}

// isIDSaved reports whether saveID has run for this replica, as opposed to an earlier replica with
// the same name.
func (r *localReplica) isIDSaved(s *Server) (bool, error) {
	id, err := vfs.ReadFile(s.fs, s.layout.replicaID(r.Record.Name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read the replica's ID: %w", err)
	}
	return string(id) == r.replicaID(s), nil
}

// saveID records that the replica's files exist. It only logs a failure, because the database must
// open even on a full disk.
func (r *localReplica) saveID(s *Server) {
	if saved, _ := r.isIDSaved(s); saved { // an unreadable file is replaced
		return
	}
	file := s.layout.replicaID(r.Record.Name)
	err := s.fs.MkdirAll(path.Dir(file))
	if err == nil {
		err = vfs.WriteFileDurable(s.fs, file, []byte(r.replicaID(s)))
	}
	if err != nil {
		s.log.Warn("failed to save replica id, missing files will not be detected", "db", r.Record.Name, "err", err)
	}
}
