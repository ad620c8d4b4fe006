package sampledata

// Indexes returns index definitions for the sample documents, as a request body for PUT indexes: a
// full-text index, an index that spans two collections, and a map-reduce index.
func Indexes() []byte {
	return []byte(`{"Indexes":[
{"Name":"Products/Search","Maps":["map('Products', p => ({ Name: p.Name, Category: p.Category, Supplier: p.Supplier, PricePerUnit: p.PricePerUnit }))"],
 "Fields":{"Name":{"Indexing":"Search"}}},
{"Name":"Orders/ByCompanyName","Maps":["map('Orders', o => { const c = load(o.Company, 'Companies'); return { CompanyName: c ? c.Name : null, OrderedAt: o.OrderedAt }; })"]},
{"Name":"Orders/SumByCompany",
 "Maps":["map('Orders', o => ({ Company: o.Company, Orders: 1, Total: o.Lines.reduce((sum, l) => sum + l.Quantity * l.PricePerUnit * (1 - l.Discount), 0) }))"],
 "Reduce":"groupBy(r => r.Company).aggregate(g => ({ Company: g.key, Orders: g.values.reduce((n, r) => n + r.Orders, 0), Total: g.values.reduce((n, r) => n + r.Total, 0) }))"}
]}`)
}
