package database

// QueryOptions holds the settings of queries that can change while the database is open.
type QueryOptions struct {
	SearchAnalyzer string // the language of search() in auto-indexes and on documents; "" means the default
	MemoryBytesMax int64  // for the groups and join tables of one query; 0 means no limit
}

// SetQueryOptions sets the options for the queries that start afterwards.
func (db *DB) SetQueryOptions(o QueryOptions) { db.queryOptions.Store(&o) }

// QueryOptions returns the current options.
func (db *DB) QueryOptions() QueryOptions {
	if o := db.queryOptions.Load(); o != nil {
		return *o
	}
	return QueryOptions{}
}
