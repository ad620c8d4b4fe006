package metamorphic

import (
	"fmt"
	"slices"
	"strings"
)

// knownDifference is a fault or a documented limit of the product that the tests tolerate.
type knownDifference struct {
	// name is also the name of the script in testdata that shows the difference.
	name    string
	matches func(d difference) bool
}

// tolerance is a list of known differences.
type tolerance []knownDifference

// newTolerance returns the known differences, except for those in reported: names that are
// separated by commas, or "all".
func newTolerance(reported string) (tolerance, error) {
	if reported == "all" {
		return nil, nil
	}
	list := slices.Clone(knownDifferences)
	for name := range strings.FieldsFuncSeq(reported, func(r rune) bool { return r == ',' }) {
		i := slices.IndexFunc(list, func(k knownDifference) bool { return k.name == name })
		if i < 0 {
			return nil, fmt.Errorf("no known difference has the name %q", name)
		}
		list = slices.Delete(list, i, i+1)
	}
	return list, nil
}

// filter returns the differences that match no entry, and the names of the entries that were needed.
func (list tolerance) filter(found []difference) (unknown []difference, needed []string) {
	for _, d := range found {
		i := slices.IndexFunc(list, func(k knownDifference) bool { return k.matches(d) })
		switch {
		case i < 0:
			unknown = append(unknown, d)
		case !slices.Contains(needed, list[i].name):
			needed = append(needed, list[i].name)
		}
	}
	return unknown, needed
}

// The methods below are the vocabulary of known_differences.go.

// has reports whether a step that can change the document starts with one of the prefixes.
func (d difference) has(prefixes ...string) bool {
	return slices.ContainsFunc(d.script.steps, func(s step) bool {
		return s.is(prefixes...) && (d.id == "" || slices.Contains(s.ids(), d.id))
	})
}

// hasPolicy reports whether a step sets a revision policy whose name starts with one of the prefixes.
func (d difference) hasPolicy(prefixes ...string) bool {
	return slices.ContainsFunc(d.script.steps, func(s step) bool {
		return s.operation == "revisions" && step{operation: s.args[1]}.is(prefixes...)
	})
}

// hasRetention reports whether a step sets a revision policy that removes revisions.
func (d difference) hasRetention() bool { return d.hasPolicy("keep", "age", "gradual", "purge") }

// changesPolicy reports whether a revision policy is set after the first step.
func (d difference) changesPolicy() bool {
	return len(d.script.steps) > 0 && slices.ContainsFunc(d.script.steps[1:], func(s step) bool { return s.is("revisions") })
}

// isMultiMaster reports whether the configuration has several replicas that write independently.
func (d difference) isMultiMaster() bool {
	return d.hasReplicas() && d.configuration != "strict"
}

func (d difference) hasReplicas() bool { return len(configurations[d.configuration].hosts) > 1 }

// isEffectOf reports whether the run first differs from the reference after a step that starts with
// one of the prefixes.
func (d difference) isEffectOf(prefixes ...string) bool {
	steps := d.script.steps
	return d.with(withReference) && len(steps) > 0 && steps[len(steps)-1].is(prefixes...)
}

func (d difference) with(list ...comparison) bool { return slices.Contains(list, d.comparison) }

// inExtensions reports whether the difference concerns extensions, or the flags that announce them.
func (d difference) inExtensions() bool {
	return d.in(attachments, counters, series, lists) || (d.in(flags) && d.got[lists] != d.want[lists])
}

func (d difference) in(list ...aspect) bool { return slices.Contains(list, d.aspect) }

// inHistory reports whether the difference concerns only revisions, or the flag that announces them.
func (d difference) inHistory() bool {
	if d.aspect == flags {
		others := strings.NewReplacer("HasRevisions", "", ", ", "")
		return others.Replace(d.got[flags]) == others.Replace(d.want[flags])
	}
	return d.in(values, history, historyFlags, lookups, versions) && d.got[body] == d.want[body]
}

// inOrder reports whether two histories have the same revisions, and thus differ only in order.
func (d difference) inOrder() bool {
	sorted := func(o observation) []string { return slices.Sorted(strings.SplitSeq(o[versions], "\n")) }
	return d.inHistory() && d.got[versions] != d.want[versions] && slices.Equal(sorted(d.got), sorted(d.want))
}

// deletesMissingDocument reports whether the document may be missing at a cluster-wide delete: it
// has not been put since the start, or since a step that can delete it or make a put fail.
func (d difference) deletesMissingDocument() bool {
	exists := false
	for _, s := range d.script.steps {
		switch {
		case d.id != "" && !slices.Contains(s.ids(), d.id):
		case s.is("cluster-delete") && (!exists || d.id == "" || d.has("schema")):
			return true
		case s.is("put", "move", "bulk-insert"):
			exists = true
		case s.is("delete ", "cluster-delete", "revert", "import tombstones", "run-job Expiration"):
			exists = false
		}
	}
	return false
}
