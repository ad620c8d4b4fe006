package membership

import (
	"context"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// RunNodeComparison compares the settings and builds of the nodes until ctx ends. It logs and
// records an event when they begin to differ, and reports when they agree again. At the start, it
// also warns if the cluster version is already above the limit in this node's settings.
func (s *Service) RunNodeComparison(ctx context.Context) {
	if allowed, version := s.config.Cluster.VersionMax, s.cluster.State().ClusterVersion(); allowed > 0 && allowed < version {
		s.log.Warn("the cluster version is above Cluster.MaximalAllowedClusterVersion already, and cannot be lowered",
			"version", version, "allowed", allowed)
	}
	var differences []cluster.SettingDifference
	var upgradeText string
	for sleep(ctx, compareInterval) {
		differences, upgradeText = s.reportDifferences(differences), s.reportUpgrade(upgradeText)
	}
}

// reportDifferences returns the settings that currently differ between nodes. It logs and records
// the differences that have appeared or disappeared since the previous call, whose result is the
// argument. One setting can have several differences, one for each deviating node. Agreement is
// reported only once, when all of them are gone.
func (s *Service) reportDifferences(previous []cluster.SettingDifference) []cluster.SettingDifference {
	current := s.cluster.SettingDifferences()
	for _, d := range current {
		if !slices.Contains(previous, d) {
			s.log.Warn(
				"a setting differs between nodes: give all of them the same value", "setting", d.Key, "node", d.Node,
				"value", d.Value, "other_node", d.OtherNode, "other_value", d.OtherValue,
			)
			s.events.Add(eventlog.Event{Kind: eventlog.SettingsEvent, Severity: eventlog.Warning, Node: d.Node, Text: d.String()})
		}
	}
	for i, d := range previous {
		sameKey := func(other cluster.SettingDifference) bool { return other.Key == d.Key }
		if slices.IndexFunc(previous, sameKey) == i && !slices.ContainsFunc(current, sameKey) {
			s.log.Info("a setting is the same on all nodes again", "setting", d.Key)
			s.events.Add(eventlog.Event{
				Kind: eventlog.SettingsEvent, Severity: eventlog.Good, Text: fmt.Sprintf("%s is the same on all nodes again", d.Key),
			})
		}
	}
	return current
}

// reportUpgrade returns a description of what an unfinished upgrade is waiting for, or the empty
// string if the upgrade is finished. It logs and records the description if it differs from the
// argument, the previous call's result.
func (s *Service) reportUpgrade(previous string) string {
	upgrade := s.cluster.UpgradeStatus()
	if upgrade.State == cluster.UpgradeDone {
		if previous != "" {
			s.log.Info("the upgrade of the cluster is finished", "version", upgrade.ClusterVersion)
		}
		return ""
	}
	// Report nothing while a node's version is unknown: after a start, the other nodes take a
	// moment to connect.
	if upgrade.Text == previous || slices.ContainsFunc(upgrade.Nodes, func(b cluster.NodeBuild) bool { return b.NewestVersion == 0 }) {
		return previous
	}
	s.log.Warn("the upgrade of the cluster is not finished", "version", upgrade.ClusterVersion, "state", upgrade.Text)
	s.events.Add(eventlog.Event{Kind: eventlog.VersionEvent, Severity: eventlog.Info, Text: upgrade.Text})
	return upgrade.Text
}

// FinishUpgrade raises the cluster version to the highest one that all nodes support. Any error
// comes from cluster.Cluster.FinishUpgrade.
func (s *Service) FinishUpgrade(ctx context.Context, requestID string) (cluster.Upgrade, error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	return s.cluster.FinishUpgrade(ctx, requestID)
}
