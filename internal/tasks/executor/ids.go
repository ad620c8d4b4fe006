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

// Do runs a command, after it has completed the ids of its puts: from those that end with "|" by numbers of identities, which
// are taken before the write, all with one decision of the cluster. Where the write fails the numbers are lost.
//
// A document that somebody put under such an id by hand is not overwritten: the next number is tried, identityAttemptsMax times.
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

// Separator is what stands between the parts of ids that the server completes: that of the client configuration in force.
func (e *Executor) Separator(db *database.DB) byte {
	decided := e.node.Cluster().State()
	d, _ := decided.Database(db.Name())
	return decided.ClientConfiguration(d).Separator()
}

// identityPut is a put whose id comes from an identity.
type identityPut struct {
	put  *database.Put
	name string // of the identity: the id as given
	any  bool   // the caller expects nothing of the document, so that a number that is taken may be passed over
}

// prepareIDs tells each put of cmd the separator that it needs, and appends those whose ids come from identities.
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

// takeIdentities puts the next numbers of their identities into the ids of asked.
func (e *Executor) takeIdentities(ctx context.Context, db *database.DB, asked []identityPut) error {
	if len(asked) == 0 {
		return nil
	}
	cmd := values.NextIdentities{Name: db.Name()}
	place := map[string]int{} // of each name's take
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

// isTaken reports whether a write failed because a document has an id that an identity gave.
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
