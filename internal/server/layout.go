package server

import (
	"path"

	"github.com/rookerydb/rookery/internal/server/replica"
)

// Names in the data directory.
const (
	lockName      = "lock"
	systemName    = "System"    // the environment of the cluster's log
	databasesName = "Databases" // one directory for each database
	formerName    = "Former"    // what was there before the node joined a cluster
	masterKeyName = "master.key"
	probeName     = "probe" // written to see whether the disk responds
	eventsName    = "events"
	roomCheckName = "room.new" // there for a moment, to see whether a database fits
)

// layout knows where things lie under the data directory.
type layout struct{ root string }

func (l layout) lock() string      { return path.Join(l.root, lockName) }
func (l layout) system() string    { return path.Join(l.root, systemName) }
func (l layout) databases() string { return path.Join(l.root, databasesName) }
func (l layout) former() string    { return path.Join(l.root, formerName) }
func (l layout) masterKey() string { return path.Join(l.root, masterKeyName) }
func (l layout) probe() string     { return path.Join(l.root, probeName) }
func (l layout) events() string    { return path.Join(l.root, eventsName) }
func (l layout) roomCheck() string { return path.Join(l.root, roomCheckName) }

// database returns the directory of the database called name.
func (l layout) database(name string) string { return path.Join(l.databases(), replica.DirName(name)) }

// DatabaseDir returns the directory of the database called name under the data directory.
func DatabaseDir(dataDir, name string) string { return layout{root: dataDir}.database(name) }
