// Package quarantine keeps background work from crashing a node again and again on the same item.
//
// A node has one Registry, from which each index or task gets a Guard. The work calls Guard.Begin
// before an item, and Guard.Done after it or after its batch. Normally, these calls do nothing. After
// a crash, they record the current item in a file for a while, so that the next start knows it.
//
// An item that was running at a crash is a suspect. A suspect of two crashes is tested: it waits
// until the node has run much longer than it did between the crashes, and then runs while no other
// test does. Only a crash during that test quarantines the item. After a crash at which no item was
// running, the suspects get another try without waiting. See ADR 0171.
//
// The package starts no goroutines. Its only lock is Registry.mu.
package quarantine
