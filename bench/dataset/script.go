package dataset

// ScriptReports returns reports that Rookery computes with scripts. For those with an Index, its time includes the
// build, whereas the peers only compute the result.
func ScriptReports() []Report {
	byProduct := func(name, mapText, reduceText string) Report {
		return Report{
			Name:  name,
			Index: map[string]any{"Name": "Revenue", "Maps": []string{mapText}, "Reduce": reduceText},
			RQL:   "from index Revenue",
			PostgreSQL: "select l->>'Product' k, sum((l->'PricePerUnit')::numeric * (l->'Quantity')::numeric) v " +
				"from orders, jsonb_array_elements(doc->'Lines') l group by 1",
			MongoDB: `{"$unwind":"$Lines"},
				{"$group":{"_id":"$Lines.Product","V":{"$sum":{"$multiply":["$Lines.PricePerUnit","$Lines.Quantity"]}}}}`,
		}
	}
	return []Report{
		{
			Name:       "script-filter",
			RQL:        "declare function f(o) { return o.Lines.some(l => l.Quantity > 19) } from Orders as o filter f(o) select count() as V",
			PostgreSQL: "select count(*) v from orders where doc @? '$.Lines[*] ? (@.Quantity > 19)'",
			MongoDB:    `{"$match":{"Lines.Quantity":{"$gt":19}}},{"$count":"V"}`,
		},
		byProduct("script-build", "map('Orders', o => o.Lines.map(l => ({ K: l.Product, V: l.PricePerUnit * l.Quantity })))",
			"groupBy(x => x.K).aggregate(g => ({ K: g.key, V: g.values.reduce((sum, x) => sum + x.V, 0) }))"),
		byProduct("csharp-build", "from o in docs.Orders from l in o.Lines select new { K = l.Product, V = l.PricePerUnit * l.Quantity }",
			"from r in results group r by r.K into g select new { K = g.Key, V = g.Sum(x => x.V) }"),
	}
}
