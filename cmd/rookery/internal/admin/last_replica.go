package admin

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// replicaPlacement is the part of the cluster status that lists the nodes and the replicas of each
// database.
type replicaPlacement struct {
	Nodes []struct {
		Tag, URL, Role string
		Responds       bool
		Problems       []struct{ Database, Kind string }
	}
	Databases []struct {
		Name                         string
		Members, Promotables, Rehabs []string
	}
}

// isHealthy reports whether the node with the given tag responds and reports no problem with the
// database.
func (placement *replicaPlacement) isHealthy(tag, database string) bool {
	for _, n := range placement.Nodes {
		if n.Tag == tag {
			return n.Responds && !slices.ContainsFunc(n.Problems, func(p struct{ Database, Kind string }) bool {
				// A failed backup does not mean that the replica is unhealthy.
				return p.Database == database && !strings.HasPrefix(p.Kind, "Backup")
			})
		}
	}
	return false
}

// isIncomplete reports whether the node's replica of a strict database lacks acknowledged writes.
func (placement *replicaPlacement) isIncomplete(tag, database string) bool {
	for _, n := range placement.Nodes {
		for _, p := range n.Problems {
			if n.Tag == tag && p.Database == database && p.Kind == "Incomplete" {
				return true
			}
		}
	}
	return false
}

// describeRemoval returns lines that describe the node with the given tag and the databases that it
// hosts. It also returns the hosted databases that have no complete member on another node.
func (placement *replicaPlacement) describeRemoval(tag string, lastProvenBackup map[string]time.Time) (lines, lastReplicaOf []string) {
	for _, n := range placement.Nodes {
		if strings.EqualFold(n.Tag, tag) {
			state := map[bool]string{true: "up", false: "no response"}[n.Responds]
			tag, lines = n.Tag, append(lines, fmt.Sprintf("node %s at %s: %s, %s", n.Tag, n.URL, strings.ToLower(n.Role), state))
		}
	}
	for _, d := range placement.Databases {
		if !slices.Contains(slices.Concat(d.Members, d.Promotables, d.Rehabs), tag) {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(d.Members), func(other string) bool {
			return other == tag || placement.isIncomplete(other, d.Name)
		})
		if len(others) == 0 {
			lastReplicaOf = append(lastReplicaOf, d.Name)
		}
		healthy := slices.DeleteFunc(others, func(other string) bool { return !placement.isHealthy(other, d.Name) })
		backup := "none"
		if provenAt := lastProvenBackup[d.Name]; !provenAt.IsZero() {
			backup = cli.FormatTime(provenAt)
		}
		lines = append(lines, fmt.Sprintf("  %s: other healthy replicas: %s; last proven backup: %s", d.Name,
			cli.JoinOrNone(healthy), backup))
	}
	return lines, lastReplicaOf
}

// guardLastReplicas adds a safety check to a command that removes a node and whose arguments are a
// URL and a tag. The check prints what will be removed. It fails if the node hosts a database that
// has no member on another node, unless the user has named that database with --lose. The message
// calls that the last complete replica, because promotables and rehabs may lack documents.
func guardLastReplicas(cmd *cobra.Command) *cobra.Command {
	allowedLosses := cmd.Flags().StringArray("lose", nil,
		"continue even though the node has the last complete replica of this `database`; can be repeated")
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		server := strings.TrimRight(args[0], "/")
		var placement replicaPlacement
		if err := cli.CallJSON(cmd.Context(), http.MethodGet, server+"/admin/cluster/status", "", &placement); err != nil {
			return err
		}
		lines, lastReplicaOf := placement.describeRemoval(args[1], lastPassedDrillTimes(cmd, server))
		for _, line := range lines {
			fmt.Fprintln(cmd.ErrOrStderr(), cli.OneLine(line))
		}
		lastReplicaOf = slices.DeleteFunc(lastReplicaOf, func(name string) bool {
			return slices.ContainsFunc(*allowedLosses, func(named string) bool { return strings.EqualFold(named, name) })
		})
		// If the node is the only one in the cluster, let the request through: the server refuses
		// it, and --lose would not help.
		if len(lastReplicaOf) == 0 || len(placement.Nodes) == 1 {
			return nil
		}
		return fmt.Errorf("nothing was changed: node %s has the last complete replica of %s. Move it with "+
			"'rookery node drain --move-replicas', or give it up with --lose %s",
			args[1], strings.Join(lastReplicaOf, ", "), strings.Join(lastReplicaOf, " --lose "))
	}
	return cmd
}

// lastPassedDrillTimes returns, for each database, the time at which a backup last passed a restore
// drill, or the zero time if none has. The times are only for display, so a failed request results
// in an empty map rather than an error.
func lastPassedDrillTimes(cmd *cobra.Command, server string) map[string]time.Time {
	var list struct {
		Databases []struct {
			Name   string
			Backup struct{ LastProven time.Time }
		}
	}
	_ = cli.CallJSON(cmd.Context(), http.MethodGet, server+"/databases", "", &list)
	times := map[string]time.Time{}
	for _, d := range list.Databases {
		times[d.Name] = d.Backup.LastProven
	}
	return times
}
