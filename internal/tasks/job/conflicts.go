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

// conflictResolution resolves open conflicts according to the database's conflict resolution
// configuration. The store keeps a conflict open only if that configuration requires it (see
// docpolicy.KeptConflicts). The store resolves all other conflicts itself, as soon as the second
// version arrives.
//
// The task's position identifies the last conflicting version that the task examined, as in
// B:123/1a2b3c4d: the node tag, the etag on that node, and a checksum of the replica ID and the
// configuration. On another replica or with another configuration, the position does not apply, and
// the task examines all conflicts that are still open. When an operator restarts the task from a
// position, the checksum is optional.
var conflictResolution = Job{
	Name: "ConflictResolution", Placement: OneNode,
	InvalidConfigMessage: "failed to apply the configuration of conflict resolution",
	FailureMessage:       "failed to resolve conflicts",
	Definitions: FromRecord("ConflictSolverConfig", func(o Options, text []byte) (Plan, error) {
		c, err := resolution.Parse(text)
		if err != nil || c == nil {
			return Plan{}, err
		}
		checksum := func() string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(append([]byte(o.DB.ID()), text...))) }
		newResolver := func(position string) *resolution.Resolver {
			r := &resolution.Resolver{DB: o.ownedDB(), Config: c}
			if match := conflictPositionPattern.FindStringSubmatch(position); match != nil && match[1] == o.Cluster.Tag() &&
				(match[3] == "" || match[3] == checksum()) {
				r.AfterEtag, _ = strconv.ParseInt(match[2], 10, 64) // the pattern guarantees a valid number
			}
			return r
		}
		pass := func(ctx context.Context) (int64, error) {
			r := newResolver(o.Task.Position())
			done, err := r.Pass(ctx)
			if r.AfterEtag > 0 {
				o.Task.Advance(fmt.Sprintf("%s:%d/%s", o.Cluster.Tag(), r.AfterEtag, checksum()))
			}
			return done, err
		}
		// Count all open conflicts, because other replicas cannot know which conflicts the owner
		// has examined.
		lag := func(string) (Lag, error) {
			open, since, err := resolution.CountConflicts(o.DB, lagItemsMax)
			return newLag(open, since), err
		}
		return Plan{Interval: 250 * time.Millisecond, Pass: pass, Lag: lag}, nil
	}),
	Seek: func(_ Options, from string) (string, error) {
		if !conflictPositionPattern.MatchString(from) {
			return "", &StartingPointError{From: from, Want: Beginning + ", or a node and its etag such as B:123"}
		}
		return from, nil
	},
}

var conflictPositionPattern = regexp.MustCompile(`^([A-Z]{1,4}):(\d{1,18})(?:/([0-9a-f]{8}))?$`)
