package raven

import (
	"github.com/rookerydb/rookery/internal/server/monitor/export/snmp"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

var (
	// ravenRoot is the OID of the node. Unlike the scalars of a MIB, its fields do not end with 0.
	ravenRoot     = snmp.OID{1, 3, 6, 1, 4, 1, 45751, 1, 1}
	clusterRoot   = ravenRoot.Child(3)
	summariesRoot = ravenRoot.Child(5, 1)
	// systemRoot is the system group of RFC 3418, by which managers identify an agent.
	systemRoot = snmp.OID{1, 3, 6, 1, 2, 1, 1}
)

// numberedObject is the node, a database or an index, with the OID below which its fields are.
type numberedObject struct {
	object
	oid    snmp.OID
	fields []numberedField
}

type numberedField struct {
	field
	suffix snmp.OID
}

// numberedFields returns the fields that have an OID.
func numberedFields(fields []field) []numberedField {
	var list []numberedField
	for _, f := range fields {
		if f.oid == "" {
			continue
		}
		suffix, err := snmp.ParseOID(f.oid)
		if err != nil {
			panic("BUG: " + err.Error())
		}
		list = append(list, numberedField{f, suffix})
	}
	return list
}

// numberedObjects returns the node, and each database followed by its indexes. It skips objects
// that have no number yet.
func (v *View) numberedObjects(numbers snmp.Numbering) []numberedObject {
	list := []numberedObject{{v.node(), ravenRoot, numberedFields(serverFields())}}
	forDatabase, forIndex := numberedFields(databaseFields()), numberedFields(indexFields())
	for _, o := range v.databases {
		database, ok := numbers.Find(o.database)
		if !ok {
			continue
		}
		oid := ravenRoot.Child(5, 2, database.Number)
		list = append(list, numberedObject{o, oid, forDatabase})
		for _, child := range o.children(metrics.RavenIndex) {
			if index, ok := database.Indexes.Find(child.name); ok {
				list = append(list, numberedObject{child, oid.Child(4, index.Number), forIndex})
			}
		}
	}
	return list
}

// indexNames returns the names of the indexes of each database.
func (v *View) indexNames() map[string][]string {
	names := map[string][]string{}
	for _, o := range v.databases {
		var list []string
		for _, index := range o.children(metrics.RavenIndex) {
			list = append(list, index.name)
		}
		names[o.database] = list
	}
	return names
}

// tree returns all variables of the agent.
func (v *View) tree(numbers snmp.Numbering, alertsRoot snmp.OID) snmp.Tree {
	uptime := since(stat(statStartedAt))(v.node())
	list := []snmp.Variable{
		{OID: systemRoot.Child(1, 0), Value: snmp.String("Rookery")},
		{OID: systemRoot.Child(2, 0), Value: snmp.Identifier(alertsRoot)},
		{OID: systemRoot.Child(3, 0), Value: snmp.Duration(uptime.number)},
	}
	list = appendAlerts(list, alertsRoot, v.latest.Series[metrics.AlertActive])
	for _, o := range v.numberedObjects(numbers) {
		for _, f := range o.fields {
			if measured := f.read(o.object); measured.valid {
				list = append(list, snmp.Variable{OID: o.oid.Child(f.suffix...), Value: f.format.toSNMP(measured)})
			}
		}
	}
	return snmp.NewTree(list)
}

// Catalog lists the OIDs of the fields of all objects.
type Catalog struct {
	Server, Cluster []CatalogEntry
	// Databases has a *DatabaseCatalog for each name, and the entries for all databases together
	// under "@General".
	Databases map[string]any
}

// DatabaseCatalog lists the OIDs of one database.
type DatabaseCatalog struct {
	General []CatalogEntry `json:"@General"`
	Indexes map[string][]CatalogEntry
}

// CatalogEntry describes one OID.
type CatalogEntry struct{ OID, Description string }

func (v *View) catalog(numbers snmp.Numbering) Catalog {
	c := Catalog{Databases: map[string]any{}}
	var summaries []CatalogEntry
	var database *DatabaseCatalog
	for _, o := range v.numberedObjects(numbers) {
		if o.metric == metrics.RavenDatabase {
			database = &DatabaseCatalog{Indexes: map[string][]CatalogEntry{}}
			c.Databases[o.database] = database
		}
		for _, f := range o.fields {
			oid := o.oid.Child(f.suffix...)
			entry := CatalogEntry{OID: oid.String(), Description: f.help}
			switch {
			case o.metric == metrics.RavenIndex:
				database.Indexes[o.name] = append(database.Indexes[o.name], entry)
			case o.metric == metrics.RavenDatabase:
				database.General = append(database.General, entry)
			case oid.HasPrefix(summariesRoot):
				summaries = append(summaries, entry)
			case oid.HasPrefix(clusterRoot):
				c.Cluster = append(c.Cluster, entry)
			default:
				c.Server = append(c.Server, entry)
			}
		}
	}
	c.Databases["@General"] = summaries
	return c
}
