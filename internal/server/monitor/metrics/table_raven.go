package metrics

// The statistics that only RavenDB's monitoring routes and SNMP need, as one metric for each kind of
// object. They are measured from the first use of those interfaces. Some statistics are counters.
const (
	RavenNode       Name = "raven_node"
	RavenDatabase   Name = "raven_database"
	RavenIndex      Name = "raven_index"
	RavenCollection Name = "raven_collection"
)

var ravenDefinitions = []Definition{
	{
		Name: RavenNode, Type: Gauge, Labels: []string{"statistic"}, Internal: true,
		Help: "A statistic of the node for RavenDB's monitoring interfaces.",
		Note: "the value, if it is a string",
	},
	{
		Name: RavenDatabase, Type: Gauge, Labels: []string{"database", "statistic"}, Internal: true,
		Help: "A statistic of a database for RavenDB's monitoring interfaces.",
		Note: "the value, if it is a string",
	},
	{
		Name: RavenIndex, Type: Gauge, Labels: []string{"database", "index", "statistic"}, Internal: true,
		Help: "A statistic of an index for RavenDB's monitoring interfaces.",
		Note: "the value, if it is a string",
	},
	{
		Name: RavenCollection, Type: Gauge, Labels: []string{"database", "collection", "statistic"}, Internal: true,
		Help: "A statistic of a collection for RavenDB's monitoring interfaces.",
	},
}
