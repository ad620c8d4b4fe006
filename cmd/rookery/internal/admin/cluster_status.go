package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// clusterReport is the response of /admin/cluster/status: one node's view of the whole cluster.
//
// LastHeard is the time of a node's last health report, and nil if there was none. AwaySince is set
// once the leader has marked a node that does not respond as "away" in the cluster state. Load.CPU
// is the server's share of all cores, from 0 to 1, or nil if it is unknown.
//
// A link is the replication of a database from one node to another. Its Pending is the number of
// changes that the destination has not received, and its Reason explains the lag. Events are listed
// newest first.
type clusterReport struct {
	Upgrade           upgradeStatus
	ObserverSuspended bool
	Nodes             []struct {
		Tag, URL, Role string
		Responds       bool
		LastHeard      *time.Time
		AwaySince      *time.Time
		Error          *string
		Problems       []struct{ Database, Text string }
		Load           struct {
			CPU               *float64
			Memory            int64
			RequestsPerSecond float64
			PendingWrites     int
		}
	}
	Databases []struct {
		Name       string
		Members    []string
		CatchingUp []catchUpStatus
		Links      []struct {
			From, To                       string
			Connected                      bool
			Pending, PendingBytes, LagInMs int64
			Reason                         *string
		}
	}
	Events []struct {
		At   time.Time
		Text string
	}
}

// statusEventsMax is the maximum number of events that "cluster status" prints after the other
// tables.
const statusEventsMax = 10

// showClusterStatus prints the status of the cluster, which any node can report. The table format
// shows all of it; other formats list only the nodes.
func showClusterStatus(cmd *cobra.Command, args []string) error {
	text, err := cli.Call(cmd.Context(), http.MethodGet, args[0]+"/admin/cluster/status", "")
	if err != nil {
		return err
	}
	var report clusterReport
	if err := json.Unmarshal(text, &report); err != nil {
		return fmt.Errorf("read the state of the cluster: %w", err)
	}
	format, err := cmd.Flags().GetString("output")
	if err != nil {
		return err
	}
	if format, err = cli.OutputFormat(format, cli.IsTerminal(cmd.OutOrStdout())); err != nil {
		return err
	}
	if format != "table" {
		return cli.Show(cmd, report.nodeRecords())
	}
	for _, rows := range [][]any{
		report.nodeRows(time.Now()), report.Upgrade.noticeRows(), report.suspensionRows(), report.catchUpRows(),
		report.singleReplicaRows(), report.lagRows(), report.eventRows(),
	} {
		if len(rows) == 0 {
			continue
		}
		if err := cli.ShowFull(cmd, rows); err != nil {
			return err
		}
		fmt.Fprintln(cmd.OutOrStdout())
	}
	return nil
}

// nodeRecords returns a record for each node, for machine-readable output. The leader has the role
// "Member" there, and is marked by the field Leader.
func (c *clusterReport) nodeRecords() (rows []any) {
	type node struct {
		Node, URL, Role   string
		Leader, Connected bool
		Error             string
		Problems          []string
		CPU               *float64
		MemoryBytes       int64
		RequestsPerSecond float64
		PendingWrites     int
		Away              bool
		OnlyReplicaOf     []string // the databases that would not survive the loss of the node
	}
	for _, n := range c.Nodes {
		row := node{
			Node: n.Tag, URL: n.URL, Role: n.Role, Leader: n.Role == "Leader", Connected: n.Responds, Problems: []string{},
			CPU: n.Load.CPU, MemoryBytes: n.Load.Memory, RequestsPerSecond: n.Load.RequestsPerSecond,
			PendingWrites: n.Load.PendingWrites, Away: n.AwaySince != nil,
			OnlyReplicaOf: c.onlyReplicasOn(n.Tag),
		}
		if row.Leader {
			row.Role = "Member"
		}
		if n.Error != nil {
			row.Error = *n.Error
		}
		for _, p := range n.Problems {
			row.Problems = append(row.Problems, problemText(p.Database, p.Text))
		}
		rows = append(rows, row)
	}
	return rows
}

func problemText(database, text string) string {
	if database == "" {
		return text
	}
	return database + ": " + text
}

// nodeRows returns a human-readable table row for each node.
func (c *clusterReport) nodeRows(now time.Time) (rows []any) {
	type tableRow struct {
		Node, URL, Role, State string
		CPU, Memory            string
		Requests               string `json:"Requests/s"`
		Writes                 int    `json:"Pending writes"`
		Problems               string
	}
	for _, n := range c.Nodes {
		row := tableRow{Node: n.Tag, URL: n.URL, Role: n.Role, State: "Up"}
		var problems []string
		switch {
		case n.Responds:
			row.Memory, row.Requests, row.Writes = cli.FormatSize(n.Load.Memory), fmt.Sprintf("%.0f", n.Load.RequestsPerSecond), n.Load.PendingWrites
			if n.Load.CPU != nil {
				row.CPU = fmt.Sprintf("%.0f%%", 100**n.Load.CPU)
			}
			for _, p := range n.Problems {
				problems = append(problems, problemText(p.Database, p.Text))
			}
		case n.LastHeard == nil:
			row.State = "No response"
		default:
			row.State = fmt.Sprintf("No response for %v", now.Sub(*n.LastHeard).Round(time.Second))
		}
		if n.AwaySince != nil {
			row.State = fmt.Sprintf("Away for %v", max(0, now.Sub(*n.AwaySince)).Round(time.Second))
		}
		if n.Error != nil {
			problems = append(problems, *n.Error)
		}
		row.Problems = strings.Join(problems, "; ")
		rows = append(rows, row)
	}
	return rows
}

// lagRows returns a table row for each replication link that lags, or that is disconnected although
// both nodes respond. If there is no such link and all nodes respond, it returns a single row that
// reports the replicas as up to date.
func (c *clusterReport) lagRows() (rows []any) {
	type tableRow struct{ Database, From, To, Lag, Pending, Reason string }
	linkCount, unresponsive := 0, map[string]bool{}
	for _, n := range c.Nodes {
		unresponsive[n.Tag] = !n.Responds
	}
	for _, d := range c.Databases {
		for _, link := range d.Links {
			linkCount++
			if link.Pending == 0 && (link.Connected || unresponsive[link.From] || unresponsive[link.To]) {
				continue
			}
			row := tableRow{
				Database: d.Name, From: link.From, To: link.To,
				Lag:     (time.Duration(link.LagInMs) * time.Millisecond).Round(100 * time.Millisecond).String(),
				Pending: fmt.Sprintf("%d changes, %s", link.Pending, cli.FormatSize(link.PendingBytes)),
			}
			if link.Reason != nil {
				row.Reason = *link.Reason
			}
			rows = append(rows, row)
		}
	}
	if len(rows) == 0 && linkCount > 0 && !slices.Contains(slices.Collect(maps.Values(unresponsive)), true) {
		rows = append(rows, struct{ Replication string }{"All replicas are up to date."})
	}
	return rows
}

func (c *clusterReport) eventRows() (rows []any) {
	for _, e := range c.Events[:min(len(c.Events), statusEventsMax)] {
		rows = append(rows, struct{ Time, Event string }{e.At.Local().Format(time.DateTime), e.Text})
	}
	return rows
}
