package metrics

// The metrics of the node's memory budget.
const (
	MemoryHeldBytes         Name = "memory_held_bytes"
	MemoryDatabaseHeldBytes Name = "memory_database_held_bytes"
	MemoryPoolBytes         Name = "memory_pool_bytes"
	MemorySpilledBytes      Name = "memory_spilled_bytes"
	MemoryWaiting           Name = "memory_waiting"
	MemoryWaitsTotal        Name = "memory_waits_total"
	MemoryRefusalsTotal     Name = "memory_refusals_total"
)

var memoryDefinitions = []Definition{
	{
		Name: MemoryHeldBytes, Type: Gauge, Labels: []string{"kind"},
		Help: "Memory reserved from the node's budget, by kind of holder.",
		Note: "the largest holder",
	},
	{
		Name: MemoryDatabaseHeldBytes, Type: Gauge, Labels: []string{"database"},
		Help: "Memory reserved for work on a database. Absent while there is none.",
	},
	{
		Name: MemoryPoolBytes, Type: Gauge, Labels: []string{"kind"},
		Help: "Size of the pool from which a kind reserves. Requests, jobs and replication share one.",
	},
	{Name: MemorySpilledBytes, Type: Gauge, Help: "Size of the temporary files for data that does not fit in memory."},
	{Name: MemoryWaiting, Type: Gauge, Help: "Requests and jobs that are waiting for memory."},
	{Name: MemoryWaitsTotal, Type: Counter, Help: "Reservations that had to wait for memory."},
	{Name: MemoryRefusalsTotal, Type: Counter, Help: "Reservations that were refused for lack of memory."},
}
