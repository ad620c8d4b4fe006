package job

import (
	"context"
	"fmt"
	"hash/crc32"
	"regexp"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// conflictResolution resolves conflicts as the database is configured. Those that are not kept for it are resolved when the second version arrives.
//
// Its position is the last conflicting version that it has looked at, such as B:123/1a2b3c4d: the node, its etag, and a checksum of the replica's ID and the configuration. On
// another replica or with another configuration it looks at all conflicts, which are only those that are still open. An operator may leave the checksum out.
var conflictResolution = Job{
	Name: "ConflictResolution", Place: OneNode,
	Refused: "failed to apply the configuration of conflict resolution",
	Failed:  "conflicts not resolved",
	Tasks: FromRecord("ConflictSolverConfig", func(o Options, text []byte) (Plan, error) {
		c, err := resolution.Parse(text)
		if err != nil || c == nil {
			return Plan{}, err
		}
		sum := func() string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(append([]byte(o.DB.ID()), text...))) }
		resolver := func(position string) *resolution.Resolver {
			r := &resolution.Resolver{DB: o.ownedDB(), Config: c}
			if at := conflictPosition.FindStringSubmatch(position); at != nil && at[1] == o.Cluster.Tag() && (at[3] == "" || at[3] == sum()) {
				r.After, _ = strconv.ParseInt(at[2], 10, 64) // the pattern has seen to it
			}
			return r
		}
		pass := func(ctx context.Context) (int64, error) {
			r := resolver(o.Task.Position())
			done, err := r.Pass(ctx)
			if r.After > 0 {
				o.Task.Advance(fmt.Sprintf("%s:%d/%s", o.Cluster.Tag(), r.After, sum()))
			}
			return done, err
		}
		lag := func(string) (Lag, error) { // all that are open: the other replicas cannot tell which of them the owner has seen
			open, since, err := resolution.Open(o.DB, lagItemsMax)
			return lagOf(open, since), err
		}
		return Plan{Every: 250 * time.Millisecond, Pass: pass, Lag: lag}, nil
	}),
	Seek: func(_ Options, from string) (string, error) {
		if !conflictPosition.MatchString(from) {
			return "", &PointError{From: from, Want: Beginning + ", or a node and its etag such as B:123"}
		}
		return from, nil
	},
}

var conflictPosition = regexp.MustCompile(`^([A-Z]{1,4}):(\d{1,18})(?:/([0-9a-f]{8}))?$`)
