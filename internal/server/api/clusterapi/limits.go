package clusterapi

// namesMax limits the databases or nodes that one request lists. Encoding a command with many more would
// delay all other requests.
const namesMax = 1_000_000
