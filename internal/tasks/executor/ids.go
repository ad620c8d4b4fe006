package executor

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Do completes the IDs of the puts in cmd, and then runs it. An ID that ends in "|" gets the next
// value of an identity. All values are reserved before the write, with a single Raft command, and
// are lost if the write fails.
//
// An existing document that was explicitly stored under such an ID is not overwritten. Do tries the
// next value instead, up to identityAttemptsMax times.
func (e *Executor) Do(ctx context.Context, db *database.DB, cmd database.Command) error {
	asked := e.prepareIDs(nil, db, cmd)
	for attempt := 1; ; attempt++ {
		if err := e.takeIdentities(ctx, db, asked); err != nil {
			return err
		}
		err := db.Do(ctx, cmd)
		if attempt < identityAttemptsMax && isTaken(err, asked) {
			continue
		}
		return err
	}
}

// Separator returns the character between the parts of server-generated IDs, according to the
// client configuration in effect.
func (e *Executor) Separator(db *database.DB) byte {
	decided := e.node.Cluster().State()
	d, _ := decided.Database(db.Name())
	return decided.ClientConfiguration(d).Separator()
}

// identityPut is a put whose ID comes from an identity.
type identityPut struct {
	put  *database.Put
	name string // name of the identity: the ID as the caller gave it
	any  bool   // the caller set no precondition, so a value whose ID exists may be skipped
}

// prepareIDs sets the separator on each put of cmd that needs one. It appends the puts whose IDs
// come from identities to identityPuts, and returns the result.
func (e *Executor) prepareIDs(asked []identityPut, db *database.DB, cmd database.Command) []identityPut {
	switch cmd := cmd.(type) {
	case *database.Put:
		return e.prepareID(asked, db, cmd)
	case *database.Batch:
		for _, c := range cmd.Commands {
			asked = e.prepareIDs(asked, db, c)
		}
	}
	return asked
}

func (e *Executor) prepareID(asked []identityPut, db *database.DB, put *database.Put) []identityPut {
	id := put.In.ID
	if id == "" || isAlphanumeric(id[len(id)-1]) {
		return asked
	}
	put.In.Separator = e.Separator(db)
	if id[len(id)-1] != '|' {
		return asked
	}
	put.Identity = true
	p := identityPut{put: put, name: id, any: put.In.Expected == docstore.Any()}
	if p.any {
		put.In.Expected = docstore.Missing()
	}
	return append(asked, p)
}

func isAlphanumeric(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// assignIdentities reserves the next values of the identities, and sets the IDs of the puts.
func (e *Executor) takeIdentities(ctx context.Context, db *database.DB, asked []identityPut) error {
	if len(asked) == 0 {
		return nil
	}
	cmd := values.NextIdentities{Name: db.Name()}
	place := map[string]int{} // index in cmd.Takes, by lower-case identity name
	for _, p := range asked {
		i, ok := place[strings.ToLower(p.name)]
		if !ok {
			i = len(cmd.Takes)
			place[strings.ToLower(p.name)] = i
			cmd.Takes = append(cmd.Takes, values.IdentityTake{Identity: p.name})
		}
		cmd.Takes[i].Count++
	}
	result, err := e.propose(ctx, cmd)
	if err != nil {
		return err
	}
	next := make([]int64, len(cmd.Takes))
	for i, take := range cmd.Takes {
		next[i] = result.Numbers[i] - take.Count
	}
	for _, p := range asked {
		i := place[strings.ToLower(p.name)]
		next[i]++
		prefix := strings.TrimSuffix(p.name, "|") + string(rune(p.put.In.Separator))
		p.put.In.ID = prefix + strconv.FormatInt(next[i], 10)
	}
	return nil
}

// isIdentityConflict reports whether a write failed because an ID generated from an identity
// already exists.
func isTaken(err error, asked []identityPut) bool {
	conflict, ok := errors.AsType[*docstore.ConflictError](err)
	if !ok {
		return false
	}
	for _, p := range asked {
		if p.any && strings.EqualFold(p.put.In.ID, conflict.ID) {
			return true
		}
	}
	return false
}
