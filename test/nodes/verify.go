package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
)

// finalVerifyTimeout bounds the comparison at the end of a test, which may have left a node paused.
const finalVerifyTimeout = 10 * time.Second

// VerifyReplicas has a node compare the replicas of a database, and fails the test unless they are equal.
func (c *Cluster) VerifyReplicas(node int, database string) {
	c.t.Helper()
	c.WaitUntil("the replicas of "+database+" are compared", func() error {
		return c.reportDifferences(c.t.Context(), node, database)
	})
}

// verifyAtEnd is like VerifyReplicas, but accepts that a test has left a replica unavailable.
func (c *Cluster) verifyAtEnd() {
	for i := range c.nodes {
		if c.nodes[i].running.Load().http == "" {
			return
		}
	}
	c.Heal()
	ctx, cancel := context.WithTimeout(context.Background(), finalVerifyTimeout)
	defer cancel()
	_ = c.reportDifferences(ctx, 0, Database)
}

// reportDifferences fails the test if the replicas differ. It returns an error if they could not be compared.
func (c *Cluster) reportDifferences(ctx context.Context, node int, database string) error {
	path := "/databases/" + database
	var started struct{ OperationID int64 }
	if err := c.Do(ctx, node, "POST "+path+"/admin/verify", nil, &started); err != nil {
		return err
	}
	poll := fmt.Sprint("GET ", path, "/operations/state?id=", started.OperationID)
	for ; ; <-time.After(10 * time.Millisecond) {
		var state struct {
			Status string
			Result struct {
				Message     string
				Differences []json.RawMessage
			}
		}
		if err := c.Do(ctx, node, poll, nil, &state); err != nil {
			return err
		}
		switch state.Status {
		case "InProgress":
		case "Completed":
			for _, d := range state.Result.Differences {
				c.t.Errorf("the replicas of %s differ: %s", database, d)
			}
			return nil
		default:
			return fmt.Errorf("%s: %s", state.Status, state.Result.Message)
		}
	}
}
