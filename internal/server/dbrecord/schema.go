package dbrecord

import (
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/spelling"
)

// schema lists the properties of an object, or of each object in an array. The contents of a
// property with a nil schema are not checked.
type schema map[string]schema

// anyName is the only key in the schema of an object whose keys are chosen by the user.
const anyName = "*"

// policySchemas returns the schema of each policy, that is, of each property of a record that
// configures a feature, such as Revisions. A schema lists the properties that the server reads, and
// the ones that the RavenDB clients add automatically, such as LastModifiedTime.
func policySchemas() map[string]schema {
	revisions := schema{
		"Disabled": nil, "PurgeOnDelete": nil, "MinimumRevisionsToKeep": nil, "MinimumRevisionAgeToKeep": nil,
		"MaximumRevisionsToDeleteUponDocumentUpdate": nil,
	}
	period := schema{"Value": nil, "Unit": nil}
	rollup := schema{"Name": nil, "RetentionTime": period, "AggregationTime": period}
	return map[string]schema{
		"Revisions":             {"Default": revisions, "Collections": {anyName: revisions}},
		"RevisionsForConflicts": revisions,
		"Expiration":            {"Disabled": nil, "DeleteFrequencyInSec": nil, "MaxItemsToProcess": nil},
		"Refresh":               {"Disabled": nil, "RefreshFrequencyInSec": nil, "MaxItemsToProcess": nil},
		"DataArchival":          {"Disabled": nil, "ArchiveFrequencyInSec": nil, "MaxItemsToProcess": nil, "Activated": nil},
		"DocumentsCompression":  {"Collections": nil, "CompressRevisions": nil, "CompressAllCollections": nil},
		"ConflictSolverConfig": {
			"ResolveToLatest":     nil,
			"ResolveByCollection": {anyName: {"Script": nil, "LastModifiedTime": nil}},
		},
		"TimeSeries": {
			"PolicyCheckFrequency": nil, "NamedValues": nil,
			"Collections": {anyName: {"Disabled": nil, "Policies": rollup, "RawPolicy": rollup}},
		},
		"Client": {
			"Etag": nil, "Disabled": nil, "IdentityPartsSeparator": nil, "MaxNumberOfRequestsPerSession": nil,
			"ReadBalanceBehavior": nil, "LoadBalanceBehavior": nil, "LoadBalancerContextSeed": nil,
		},
	}
}

// checkNested warns about the properties below path that are not in s. Like the parsers of the
// policies, it matches names case-insensitively.
func (c *checker) checkNested(path string, value any, s schema) {
	if s == nil {
		return
	}
	list, _ := value.([]any)
	for _, item := range list {
		c.checkNested(path, item, s)
	}
	object, _ := value.(map[string]any)
	known := slices.Sorted(maps.Keys(s))
	for _, name := range slices.Sorted(maps.Keys(object)) {
		i := slices.IndexFunc(known, func(k string) bool { return k == anyName || strings.EqualFold(k, name) })
		if i < 0 {
			c.warnUnknown(path+".", name, object[name], known)
			continue
		}
		c.checkNested(path+"."+name, object[name], s[known[i]])
	}
}

// warnUnknown warns about a property that is not among the known names. An empty value may be the
// default of a newer client, so it is only reported if the name looks misspelled. A misspelling
// matters even then, because an empty value such as "Default":{} can have an effect.
func (c *checker) warnUnknown(prefix, name string, value any, known []string) {
	const editsMax = 2
	const message = "property %s%s of the database record is unknown to this version: it is stored, and has no effect"
	switch nearest := spelling.Nearest(name, editsMax, known...); {
	case value != nil && prefix == "Revisions." && strings.EqualFold(name, "DefaultConfig"):
		// RavenDB's Node.js client calls this property DefaultConfig. The client renames it to
		// Default in ConfigureRevisionsOperation, but not when it sends a whole record.
		c.warnf(message+"; name it Default, or use ConfigureRevisionsOperation", prefix, name)
	case value != nil && nearest != "":
		c.warnf(message+"; did you mean %s?", prefix, name, nearest)
	case !isEmptyOrDisabled(value):
		c.warnf(message, prefix, name)
	}
}
