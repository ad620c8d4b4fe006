package server

import (
	"path"

	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// Names of the files and directories in the data directory.
const (
	lockName       = "lock"
	systemName     = "System"    // storage environment of the Raft log and cluster state
	databasesName  = "Databases" // contains one directory for each database
	replicasName   = "Replicas"  // IDs of the replicas whose files this node has created
	formerName     = "Former"    // files of deleted replicas, and from before a join
	masterKeyName  = "master.key"
	probeName      = "probe"         // written to check that the disk responds
	operationsName = "operation-ids" // upper bound of the issued operation IDs
	spaceCheckName = "room.new"      // temporary file that checks whether a database fits
	quarantineName = "quarantine"    // items on which background work has crashed
	scrubName      = "scrub"         // position of the scheduled scrub
	spillName      = "spill.tmp"     // directory for data that does not fit in memory
)

// layout computes the paths of files in the data directory.
type layout struct{ root string }

func (l layout) lock() string       { return path.Join(l.root, lockName) }
func (l layout) system() string     { return path.Join(l.root, systemName) }
func (l layout) databases() string  { return path.Join(l.root, databasesName) }
func (l layout) former() string     { return path.Join(l.root, formerName) }
func (l layout) masterKey() string  { return path.Join(l.root, masterKeyName) }
func (l layout) probe() string      { return path.Join(l.root, probeName) }
func (l layout) events() string     { return path.Join(l.root, eventlog.FileName) }
func (l layout) metrics() string    { return path.Join(l.root, diagnosis.RingFileName) }
func (l layout) operations() string { return path.Join(l.root, operationsName) }
func (l layout) quarantine() string { return path.Join(l.root, quarantineName) }
func (l layout) scrub() string      { return path.Join(l.root, scrubName) }
func (l layout) spill() string      { return path.Join(l.root, spillName) }
func (l layout) spaceCheck() string { return path.Join(l.root, spaceCheckName) }

// database returns the directory of the named database.
func (l layout) database(name string) string { return path.Join(l.databases(), replica.DirName(name)) }

// replicaID returns the file that holds the ID of this node's replica of the named database.
func (l layout) replicaID(name string) string {
	return path.Join(l.root, replicasName, replica.DirName(name)+".id")
}

// DatabaseDir returns the directory of the named database under dataDir.
func DatabaseDir(dataDir, name string) string { return layout{root: dataDir}.database(name) }
