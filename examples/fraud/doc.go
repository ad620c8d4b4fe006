// Package fraud detects payments that are unusual for their customer. It is an example of a
// map-reduce index that maintains a summary for each of many groups.
//
// Start at [Profiles], the index that aggregates the payments of each customer. The database
// updates it in a few steps per payment, however many payments exist. A single query then fetches
// the profile that [Judge] needs. [Payments] generates sample data, including fraudulent payments.
//
// docs/develop/fraud-detection.md walks through the example.
package fraud
