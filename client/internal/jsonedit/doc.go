// Package jsonedit compares JSON texts, and applies the changes between two of them to a third.
//
// Start at [Overlay], a three-way merge. It lets a session save a document without losing
// properties unknown to the program's Go type. [Differences] lists the changes between two texts
// for display. [Scanner] locates the members of an object without decoding them, for subscription
// workers.
//
// The package works only on JSON text, and knows nothing about documents, sessions or Go types. The
// inputs of Overlay and Differences must be valid JSON, as written or accepted by encoding/json.
package jsonedit
