// Package contention orders the retries of optimistic transactions.
//
// When many clients change one document, all but one fail, and would retry together and fail again. Queues holds
// their failures back, and releases one for each commit of the document. See ADR 0187.
//
// Its only lock is Queues.mu. Each contended document has a timer, which ends once its queue is empty.
package contention
