package executor

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"weak"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Do completes the IDs of the puts in cmd, and then runs it. An ID that ends in "|" gets the next
// value of an identity. All values are reserved before the write, with a single Raft command, and
// are lost if the write fails.
//
// If a document already has the generated ID, because a client stored it under that ID explicitly,
// it is not overwritten. Do tries the next value instead, up to identityAttemptsMax times.
func (e *Executor) Do(ctx context.Context, db *database.DB, cmd database.Command) error {
	identityPuts := e.prepareIDs(nil, db, cmd)
	for attempt := 1; ; attempt++ {
		if err := e.assignIdentities(ctx, db, identityPuts); err != nil {
			return err
		}
		err := db.Do(ctx, cmd)
		if attempt < identityAttemptsMax && isIdentityConflict(err, identityPuts) {
			continue
		}
		return err
	}
}

// Separator returns the character between the parts of server-generated IDs, according to the
// client configuration in effect.
func (e *Executor) Separator(db *database.DB) byte {
	clusterState := e.node.Cluster().State()
	d, _ := clusterState.Database(db.Name())
	if d == nil || (d.Client == nil && clusterState.Client == nil) {
		return clusterState.Client.Separator()
	}
	return e.separators.get(clusterState, d)
}

// A separatorCache spares each write the parsing of the client configurations, which can be large.
type separatorCache struct {
	mu      sync.Mutex // lets one goroutine parse at a time
	entries sync.Map   // a cachedSeparator for each database with its own configuration, and one under ""
}

type cachedSeparator struct {
	server, database weak.Pointer[state.ClientConfiguration]
	separator        byte
}

func (c *separatorCache) get(s *state.State, d *state.Database) byte {
	key := ""
	if d.Client != nil {
		key = d.Name
	}
	if separator, ok := c.find(key, s, d); ok {
		return separator
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	separator, ok := c.find(key, s, d)
	if !ok {
		separator = s.ClientConfiguration(d).Separator()
		c.entries.Store(key, cachedSeparator{server: weak.Make(s.Client), database: weak.Make(d.Client), separator: separator})
	}
	return separator
}

func (c *separatorCache) find(key string, s *state.State, d *state.Database) (byte, bool) {
	stored, _ := c.entries.Load(key)
	entry, ok := stored.(cachedSeparator)
	return entry.separator, ok && entry.server == weak.Make(s.Client) && entry.database == weak.Make(d.Client)
}

// identityPut is a put whose ID comes from an identity.
type identityPut struct {
	put           *database.Put
	identity      string // name of the identity: the ID as the caller gave it
	unconditional bool   // the caller set no precondition, so if the generated ID exists, Do may try the next value
}

// prepareIDs sets the separator on each put of cmd that needs one. It appends the puts whose IDs
// come from identities to identityPuts, and returns the result.
func (e *Executor) prepareIDs(identityPuts []identityPut, db *database.DB, cmd database.Command) []identityPut {
	switch cmd := cmd.(type) {
	case *database.Put:
		return e.prepareID(identityPuts, db, cmd)
	case *database.Batch:
		for _, c := range cmd.Commands {
			identityPuts = e.prepareIDs(identityPuts, db, c)
		}
	}
	return identityPuts
}

// MayBeIDPrefix reports whether id ends in a character that can be a separator, so that the server
// may have to complete it.
func MayBeIDPrefix(id string) bool { return id != "" && !isAlphanumeric(id[len(id)-1]) }

// prepareID is prepareIDs for one put. An ID that ends in a letter or a digit cannot ask the server
// to complete it, so the lookup of the separator is skipped for it. An unconditional put for an
// identity gets the precondition that the document does not exist, so that it cannot overwrite one.
func (e *Executor) prepareID(identityPuts []identityPut, db *database.DB, put *database.Put) []identityPut {
	id := put.In.ID
	if !MayBeIDPrefix(id) {
		return identityPuts
	}
	put.In.Separator = e.Separator(db)
	if id[len(id)-1] != '|' {
		return identityPuts
	}
	put.Identity = true
	p := identityPut{put: put, identity: id, unconditional: put.In.Expected == docstore.Any()}
	if p.unconditional {
		put.In.Expected = docstore.Missing()
	}
	return append(identityPuts, p)
}

func isAlphanumeric(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// assignIdentities reserves the next values of the identities with one Raft command, and sets the
// IDs of the puts. The result of that Raft command contains only the last reserved value of each
// identity, so the numbering starts from that value minus the count that was requested.
func (e *Executor) assignIdentities(ctx context.Context, db *database.DB, identityPuts []identityPut) error {
	if len(identityPuts) == 0 {
		return nil
	}
	cmd := values.NextIdentities{Name: db.Name()}
	takeIndex := map[string]int{} // index in cmd.Takes, by lower-case identity name
	for _, p := range identityPuts {
		i, ok := takeIndex[unicode15.ToLower(p.identity)]
		if !ok {
			i = len(cmd.Takes)
			takeIndex[unicode15.ToLower(p.identity)] = i
			cmd.Takes = append(cmd.Takes, values.IdentityRequest{Identity: p.identity})
		}
		cmd.Takes[i].Count++
	}
	result, err := e.propose(ctx, cmd)
	if err != nil {
		return err
	}
	lastAssigned := make([]int64, len(cmd.Takes))
	for i, take := range cmd.Takes {
		lastAssigned[i] = result.Numbers[i] - take.Count
	}
	for _, p := range identityPuts {
		i := takeIndex[unicode15.ToLower(p.identity)]
		lastAssigned[i]++
		prefix := strings.TrimSuffix(p.identity, "|") + string(rune(p.put.In.Separator))
		p.put.In.ID = prefix + strconv.FormatInt(lastAssigned[i], 10)
	}
	return nil
}

// isIdentityConflict reports whether a write failed because an ID generated from an identity
// already exists.
func isIdentityConflict(err error, identityPuts []identityPut) bool {
	conflict, ok := errors.AsType[*docstore.ConflictError](err)
	if !ok {
		return false
	}
	for _, p := range identityPuts {
		if p.unconditional && strings.EqualFold(p.put.In.ID, conflict.ID) {
			return true
		}
	}
	return false
}
