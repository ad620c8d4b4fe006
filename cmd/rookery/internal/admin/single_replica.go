package admin

// onlyReplicasOn returns the databases whose only complete replica is on the node with the given
// tag. Only members count as complete, because promotables and rehabs may lack documents. The
// result is never nil, so that it is encoded as a JSON array.
func (c *clusterReport) onlyReplicasOn(tag string) []string {
	names := []string{}
	for _, d := range c.Databases {
		if len(d.Members) == 1 && d.Members[0] == tag {
			names = append(names, d.Name)
		}
	}
	return names
}

// singleReplicaRows returns a table row for each database that would not survive the loss of a
// node.
func (c *clusterReport) singleReplicaRows() (rows []any) {
	for _, n := range c.Nodes {
		for _, name := range c.onlyReplicasOn(n.Tag) {
			rows = append(rows, struct{ Database, Warning string }{
				name, "It has one complete replica, and would not survive the loss of node " + n.Tag + ".",
			})
		}
	}
	return rows
}
