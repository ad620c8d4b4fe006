package web

import "github.com/rookerydb/rookery/internal/base/memory"

// Memory returns the account of the request. The first call opens it, and adds it to the context of
// r.HTTP. Inner requests share the account of their outer request.
func (r *Request) Memory() *memory.Account {
	if r.MemoryBudget == nil {
		return memory.FromContext(r.HTTP.Context())
	}
	if r.account == nil {
		r.account = r.MemoryBudget.Open(memory.Holder{Database: r.OperationScope(), Name: r.Route.Method + " " + r.Route.Path})
		r.HTTP = r.HTTP.WithContext(memory.NewContext(r.HTTP.Context(), r.account))
	}
	return r.account
}

// CloseMemory releases all memory of the request.
func (r *Request) CloseMemory() { r.account.Close() }
