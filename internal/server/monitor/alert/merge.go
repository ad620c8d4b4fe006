package alert

import (
	"cmp"
	"slices"
)

// Merge combines the alerts of several nodes. It lists alerts with the same ID once, and sets
// CausedBy to the root cause of each alert that another one explains. Each root cause is followed
// by its effects, and the group with the most severe alert comes first. The result is never nil.
func Merge(alerts []Alert) []Alert {
	list := deduplicate(alerts)
	roots := findRoots(list)
	blameLinkForLostLeader(list, roots)
	groups := make([][]Alert, len(list)) // by the index of the root, which precedes its effects
	for i, a := range list {
		if roots[i] == i {
			a.CausedBy = ""
			groups[i] = slices.Insert(groups[i], 0, a)
			continue
		}
		a.CausedBy = list[roots[i]].ID
		groups[roots[i]] = append(groups[roots[i]], a)
	}
	ranks := make([]int, len(list))
	var order []int
	for i, root := range roots {
		ranks[root] = max(ranks[root], list[i].Severity.Rank())
		if root == i {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(ranks[b], ranks[a]) })
	merged := make([]Alert, 0, len(list))
	for _, root := range order {
		merged = append(merged, groups[root]...)
	}
	return merged
}

// deduplicate returns one alert for each ID, in the order of the rules. It keeps the text of the
// most severe report, or else of the first node, so that all nodes show the same text.
func deduplicate(alerts []Alert) []Alert {
	alerts = slices.Clone(alerts)
	slices.SortStableFunc(alerts, func(a, b Alert) int {
		if a.Name != b.Name {
			return cmp.Or(cmp.Compare(ruleIndex(a.Name), ruleIndex(b.Name)), cmp.Compare(a.Name, b.Name))
		}
		return cmp.Or(compareAlerts(a, b), slices.Compare(a.ReportedBy, b.ReportedBy))
	})
	var list []Alert
	byID := make(map[string]int, len(alerts))
	for _, a := range alerts {
		i, ok := byID[a.ID]
		if !ok {
			byID[a.ID] = len(list)
			list = append(list, a)
			continue
		}
		first := &list[i]
		if a.Since.Before(first.Since) {
			first.Since = a.Since
		}
		reporters := slices.Concat(first.ReportedBy, a.ReportedBy)
		slices.Sort(reporters)
		first.ReportedBy = slices.Compact(reporters)
		first.Examples = mergeExamples(first.Examples, a.Examples)
	}
	return list
}

// findRoots returns the index of the root cause of each alert, which is the alert's own index if
// nothing explains it. list must be in the order of the rules.
func findRoots(list []Alert) []int {
	// Possible causes are indexed by database, so that the work grows linearly with the databases.
	type effectKey struct {
		name     Name
		database string
	}
	const anyDatabase = "*"
	causes := map[effectKey][]int{}
	roots := make([]int, len(list))
	for i, a := range list {
		roots[i] = i
		candidates := causes[effectKey{a.Name, anyDatabase}]
		if a.Database != "" {
			candidates = slices.Concat(causes[effectKey{a.Name, a.Database}], causes[effectKey{a.Name, ""}])
		}
		if j := slices.IndexFunc(candidates, func(c int) bool { return Explains(list[c], a) }); j >= 0 {
			roots[i] = roots[candidates[j]]
		}
		rule, _ := Lookup(a.Name)
		for _, effect := range rule.Explains {
			for _, key := range [...]effectKey{{effect, a.Database}, {effect, anyDatabase}} {
				causes[key] = append(causes[key], i)
			}
		}
	}
	return roots
}

// blameLinkForLostLeader makes a broken link the cause of NoMajority if all nodes run: a node that
// is cut off from only the leader knows no leader. The table of rules cannot express this, because
// NoMajority explains NodeDown, which explains LinkDown.
func blameLinkForLostLeader(list []Alert, roots []int) {
	lost := slices.IndexFunc(list, func(a Alert) bool { return a.Name == NoMajority })
	if lost < 0 || slices.ContainsFunc(list, func(a Alert) bool { return a.Name == NodeDown }) {
		return
	}
	reporters := list[lost].ReportedBy
	link := slices.IndexFunc(list, func(a Alert) bool {
		return a.Name == LinkDown && (slices.Contains(reporters, a.Node) || slices.Contains(reporters, a.Subject))
	})
	for i := range roots {
		if link >= 0 && roots[i] == lost {
			roots[i] = roots[link]
		}
	}
}

// Explains reports whether cause is a likely reason for effect: its rule says so, and both concern
// the same database, node, link, index or task. It does not compare their times.
func Explains(cause, effect Alert) bool {
	causeRule, _ := Lookup(cause.Name)
	effectRule, _ := Lookup(effect.Name)
	switch {
	case !slices.Contains(causeRule.Explains, effect.Name):
		return false
	case cause.Database != "" && effect.Database != "" && cause.Database != effect.Database:
		return false
	case cause.Name == NodeRefused && cause.Subject == joinSubject:
		return effect.Name == NodeDown // a member that has lost its files is silent under its tag
	case cause.Name == NodeDown && effect.Name == BackupFailed:
		return effect.Subject == "NotRunning" // the task may be pinned to the node
	case causeRule.scope == clusterScope:
		return cause.Subject == "" || cause.Subject == effect.Subject
	case effectRule.scope == clusterScope:
		// Any node can affect the membership and the leadership. An index or a task suffers only
		// from a fault of the node that runs it, or from the absence of a node.
		return effect.Subject == "" || causeRule.scope == peerScope || slices.Contains(effect.ReportedBy, cause.Node)
	case causeRule.scope == linkScope:
		return cause.Node == effect.Node && cause.Subject == effect.Subject ||
			cause.Node == effect.Subject && cause.Subject == effect.Node
	case effectRule.scope == linkScope:
		return cause.Node == effect.Node || cause.Node == effect.Subject
	}
	return cause.Node == effect.Node
}
