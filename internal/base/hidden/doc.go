// Package hidden carries secrets, such as passwords and connection strings, so that they are not printed by accident.
//
// Start at Value. Code that needs a secret keeps its name, asks a Source when it connects, and calls Value.Reveal as late as it can.
//
// It does not protect memory: storage/secret does that for encryption keys.
package hidden
