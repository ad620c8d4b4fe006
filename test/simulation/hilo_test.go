package simulation_test

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// hiLoPrefix is the ID prefix for which clients take ranges throughout a run.
const hiLoPrefix = "orders"

// rangeSize is the size of a client's first range.
const rangeSize = 32

// hiLoRange is a range that a client holds. The range ends at hiLoRange.high, and the client has
// used the numbers up to hiLoRange.last.
type hiLoRange struct {
	prefix     string
	last, high int64
}

// takeRange takes a HiLo range for an ID prefix, and uses the given count of its numbers. It checks
// that no client has had one of the resulting IDs before. As in the official clients, an ID ends in
// a suffix that the server chooses for the range, which is normally the node's tag.
func (c *client) takeRange(prefix string, count int64) (hiLoRange, error) {
	if c.db == nil {
		return hiLoRange{}, errSkipped
	}
	idSuffix, err := c.proc.HiLoTag(c.ctx, dbName)
	if err != nil {
		return hiLoRange{}, err
	}
	cmd := &database.NextHiLo{In: docstore.HiLoRequest{Tag: prefix}}
	if err := c.runCommand(cmd); err != nil {
		return hiLoRange{}, err
	}
	r := hiLoRange{prefix: prefix, last: min(cmd.Out.Low+count-1, cmd.Out.High), high: cmd.Out.High}
	c.sim.tracef("%s: range %d to %d of %s, used up to %d", c.proc.node.address, cmd.Out.Low, r.high, prefix, r.last)
	var repeated []string
	for number := cmd.Out.Low; number <= r.last; number++ {
		if id := fmt.Sprintf("%s/%d-%s", prefix, number, idSuffix); !c.sim.model.useID(id) {
			repeated = append(repeated, id)
		}
	}
	if len(repeated) > 0 {
		c.sim.reportViolation(repeatedID, "%d IDs had been generated before, starting with %s", len(repeated), repeated[0])
	}
	return r, nil
}

// returnRange gives the unused end of a range back to the client's node, which may then issue those
// numbers again.
func (c *client) returnRange(r hiLoRange) error {
	err := c.runCommand(&database.ReturnHiLo{Tag: r.prefix, Last: r.last, End: r.high})
	c.sim.tracef("%s: range of %s returned from %d to %d: %v", c.proc.node.address, r.prefix, r.last+1, r.high, err)
	return err
}

// useID records an ID, and reports whether it is new.
func (m *model) useID(id string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	isNew := !m.hiLoIDs[id]
	m.hiLoIDs[id] = true
	return isNew
}

// useHiLo simulates an application that takes a range, runs for a while, and returns the rest when
// it shuts down. By then it may have failed over to another node.
func useHiLo(c *client) error {
	r, err := c.takeRange(hiLoPrefix, 1+c.rand.Int64N(rangeSize))
	if err != nil || c.rand.IntN(4) == 0 {
		return err
	}
	sleep(time.Duration(c.rand.IntN(3000)) * time.Millisecond)
	if c.rand.IntN(3) == 0 {
		c.switchNode()
		c.db = c.proc.db(c.ctx)
	}
	return c.returnRange(r)
}
