// Package dbsettings changes the settings of a database, and protects those that are guarantees
// (state.GuaranteeSettings): they change only if a request names them, and not if the change would
// stop the database because nodes are down. See docs/internals/adr/0162.
//
// Start at Service.Put. Service.CheckSwitch contacts the nodes of a database in one goroutine each,
// and waits for them. The only lock is Service.turn.
package dbsettings
