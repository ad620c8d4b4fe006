package database

import "github.com/rookerydb/rookery/internal/base/quarantine"

// Guard returns the guard against crash loops for the named background work. It is usually nil.
func (db *DB) Guard(name string) *quarantine.Guard {
	o := &db.options
	return o.Quarantine.Guard(quarantine.Work{
		Database:    o.Name,
		Name:        name,
		Instance:    o.DatabaseID,
		IsEncrypted: o.Encryption != nil,
	})
}
