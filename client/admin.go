package client

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
)

// DatabaseOptions configures a new database. The zero value selects the defaults.
type DatabaseOptions struct {
	ReplicationFactor int               // number of nodes that hold the database; 0 means 1
	Settings          map[string]string // database settings by dotted name; see docs/reference/settings.md
}

// CreateDatabase creates a database. When it returns, the database is known to the nodes of the
// cluster. If the database already exists, the error is a [*ConcurrencyError].
func (s *Store) CreateDatabase(ctx context.Context, name string, o DatabaseOptions) error {
	body, err := json.Marshal(struct {
		DatabaseName string
		Settings     map[string]string `json:",omitempty"`
	}{name, o.Settings})
	if err != nil {
		return &UsageError{"DatabaseOptions", err.Error()}
	}
	return s.sendClusterCommand(ctx, &call{
		method: http.MethodPut, path: "/admin/databases", body: body,
		query: url.Values{"name": {name}, "replicationFactor": {strconv.Itoa(max(o.ReplicationFactor, 1))}},
	})
}

// DeleteDatabase deletes a database and its files from all nodes. It returns nil if the database
// does not exist.
func (s *Store) DeleteDatabase(ctx context.Context, name string) error {
	body, err := json.Marshal(struct {
		DatabaseNames []string
		HardDelete    bool
	}{[]string{name}, true})
	if err != nil {
		return &UsageError{"the name of a database", err.Error()}
	}
	err = s.sendClusterCommand(ctx, &call{method: http.MethodDelete, path: "/admin/databases", body: body, query: url.Values{}})
	if is[*DatabaseMissingError](err) {
		return nil
	}
	return err
}

// sendClusterCommand sends a request that changes the cluster's state. The request carries a unique
// ID, so it takes effect once no matter how often it is sent.
func (s *Store) sendClusterCommand(ctx context.Context, c *call) error {
	c.serverWide, c.effect = true, idempotent
	c.query.Set("raft-request-id", newRequestID())
	resp, err := s.do(ctx, c)
	if err != nil {
		return err
	}
	var result struct{ RaftCommandIndex int64 }
	if err := json.Unmarshal(resp.body, &result); err != nil {
		return &AnswerError{resp.url, err}
	}
	s.observeRaftIndex(result.RaftCommandIndex)
	return nil
}

// newRequestID returns a unique ID made of 128 random bits.
func newRequestID() string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // rand.Read never fails
	return hex.EncodeToString(id[:])
}

// Databases returns the sorted names of all databases.
func (s *Store) Databases(ctx context.Context) ([]string, error) {
	resp, err := s.do(ctx, &call{
		method: http.MethodGet, path: "/databases", query: url.Values{"namesOnly": {"true"}}, serverWide: true, effect: readOnly,
	})
	if err != nil {
		return nil, err
	}
	var result struct{ Databases []string }
	if err := json.Unmarshal(resp.body, &result); err != nil {
		return nil, &AnswerError{resp.url, err}
	}
	return result.Databases, nil
}

// Stats holds the statistics of a database.
type Stats struct {
	CountOfDocuments     int64
	CountOfTombstones    int64
	CountOfIndexes       int64
	LastDocEtag          int64
	DatabaseChangeVector string
	DatabaseID           string `json:"DatabaseId"`
	SizeOnDisk           Size
	Collections          map[string]int64 `json:"-"` // number of documents by collection name
}

// Size is a number of bytes, together with its human-readable form.
type Size struct {
	SizeInBytes int64
	HumaneSize  string
}

// Stats returns the statistics of the store's database. It makes two requests, so Collections may
// not match the other counts if documents are written concurrently.
func (s *Store) Stats(ctx context.Context) (Stats, error) {
	var stats Stats
	if err := s.getJSON(ctx, "/stats", &stats); err != nil {
		return Stats{}, err
	}
	var collections struct{ Collections map[string]int64 }
	err := s.getJSON(ctx, "/collections/stats", &collections)
	stats.Collections = collections.Collections
	return stats, err
}

// getJSON sends a GET request to the database and decodes the response into dst.
func (s *Store) getJSON(ctx context.Context, path string, dst any) error {
	resp, err := s.get(ctx, path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(resp.body, dst); err != nil {
		return &AnswerError{resp.url, err}
	}
	return nil
}
