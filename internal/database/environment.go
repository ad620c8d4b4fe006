package database

import (
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// Environment describes one of a database's storage environments, for monitoring.
type Environment struct {
	Name string // unique among the environments of its type
	Type string // "Documents" or "Index"
	Dir  string
	IO   *iometrics.Recorder
	env  *storage.Env
}

// Transactions returns the open transactions of the environment.
func (e Environment) Transactions() []storage.Transaction { return e.env.Transactions() }

// Report describes how the environment uses its disk space; see storage.Env.Report.
func (e Environment) Report(details bool, stop func() error) (storage.Report, error) {
	return e.env.Report(details, stop)
}

// Environments returns the database's environments: first the one with the documents, and then the
// indexes, sorted by name.
func (db *DB) Environments() []Environment {
	list := []Environment{{Name: "documents", Type: "Documents", Dir: db.options.Dir, IO: db.env.IO(), env: db.env}}
	for _, x := range db.indexes.All() {
		if name, dir, env := x.Environment(); env != nil {
			list = append(list, Environment{Name: name, Type: "Index", Dir: dir, IO: env.IO(), env: env})
		}
	}
	return list
}

// Dir returns the directory of the documents' environment.
func (db *DB) Dir() string { return db.options.Dir }

// DiskBytes returns the size of the data files and journals of all the database's environments.
func (db *DB) DiskBytes() int64 {
	var total int64
	for _, e := range db.Environments() {
		s := e.env.Stats()
		total += s.DataBytes + s.Journals.Bytes + s.Journals.NextBytes + s.Journals.SpareBytes
	}
	return total
}

// Closing returns a channel that is closed when Close begins, so that long-running readers can
// stop.
func (db *DB) Closing() <-chan struct{} { return db.closing }
