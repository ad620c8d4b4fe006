package dataset

// Report is a question about all orders, in the language of each system. Its rows have a string K and a
// number V.
type Report struct {
	Name                    string
	RQL, PostgreSQL, DuckDB string
	MongoDB                 string         // the stages of a pipeline as extended JSON, with _id for K
	Index                   map[string]any // the definition of the index that RQL names, or nil
}

// ReportRow is one row of a Report.
type ReportRow struct {
	K string  `bson:"_id"`
	V float64 `bson:"V"`
}

// Reports returns the reports. In MongoDB and DuckDB, OrderedAt has the native type for times.
func Reports() []Report {
	return []Report{{
		Name:       "groups",
		RQL:        "from Orders group by Country select Country as K, count() as V",
		PostgreSQL: "select doc->>'Country' k, count(*) v from orders group by 1",
		DuckDB:     "select Country k, count(*) v from orders group by 1",
		MongoDB:    `{"$group": {"_id": "$Country", "V": {"$sum": 1}}}`,
	}, {
		Name:       "filtered-sum",
		RQL:        "from Orders where Freight > 250 select sum(Total) as V",
		PostgreSQL: "select '' k, sum((doc->'Total')::numeric) v from orders where (doc->'Freight')::numeric > 250",
		DuckDB:     "select '' k, sum(Total) v from orders where Freight > 250",
		MongoDB:    `{"$match": {"Freight": {"$gt": 250}}}, {"$group": {"_id": "", "V": {"$sum": "$Total"}}}`,
	}, {
		Name: "filtered-groups",
		RQL:  "from Orders where OrderedAt >= '2024-01-01' group by Company select Company as K, sum(Total) as V",
		PostgreSQL: `select doc->>'Company' k, sum((doc->'Total')::numeric) v from orders
			where doc->>'OrderedAt' >= '2024-01-01' group by 1`,
		DuckDB: "select Company k, sum(Total) v from orders where OrderedAt >= '2024-01-01' group by 1",
		MongoDB: `{"$match": {"OrderedAt": {"$gte": {"$date": "2024-01-01T00:00:00Z"}}}},
			{"$group": {"_id": "$Company", "V": {"$sum": "$Total"}}}`,
	}, {
		Name: "months-in-zone",
		RQL: `from Orders group by date_trunc('month', OrderedAt, 'Europe/Berlin') select sum(Total) as V,
			concat(date_diff('second', '1970-01-01', date_trunc('month', OrderedAt, 'Europe/Berlin'))) as K`,
		PostgreSQL: `select extract(epoch from m)::bigint::text k, v from (select sum((doc->'Total')::numeric) v,
			date_trunc('month', (doc->>'OrderedAt')::timestamptz, 'Europe/Berlin') m from orders group by m) months`,
		DuckDB: `select epoch(m at time zone 'Europe/Berlin')::bigint::text k, v from (select sum(Total) v,
			date_trunc('month', OrderedAt at time zone 'UTC' at time zone 'Europe/Berlin') m from orders group by m)`,
		MongoDB: `{"$group": {"V": {"$sum": "$Total"},
				"_id": {"$dateTrunc": {"date": "$OrderedAt", "unit": "month", "timezone": "Europe/Berlin"}}}},
			{"$set": {"_id": {"$toString": {"$toLong": {"$divide": [{"$toLong": "$_id"}, 1000]}}}}}`,
	}, {
		Name: "count-distinct",
		RQL:  "from Orders group by ShipVia select ShipVia as K, count(distinct PostalCode) as V",
		PostgreSQL: `select k, count(*) v from (select doc->>'ShipVia' k, doc->>'PostalCode' from orders group by 1, 2) pairs
			group by 1`,
		DuckDB:  "select ShipVia k, count(distinct PostalCode) v from orders group by 1",
		MongoDB: `{"$group": {"_id": "$ShipVia", "V": {"$addToSet": "$PostalCode"}}}, {"$set": {"V": {"$size": "$V"}}}`,
	}, {
		Name: "percentile",
		RQL:  "from Orders group by Employee select Employee as K, percentile(Total, 95) as V",
		PostgreSQL: `select doc->>'Employee' k, percentile_cont(0.95) within group (order by (doc->'Total')::float8) v
			from orders group by 1`,
		DuckDB: "select Employee k, quantile_cont(Total, 0.95) v from orders group by 1",
		// $percentile is only approximate.
		MongoDB: `{"$group": {"_id": "$Employee", "a": {"$push": "$Total"}}},
			{"$set": {"a": {"$sortArray": {"input": "$a", "sortBy": 1}},
				"r": {"$multiply": [0.95, {"$subtract": [{"$size": "$a"}, 1]}]}}},
			{"$project": {"V": {"$let": {
				"vars": {"l": {"$arrayElemAt": ["$a", {"$floor": "$r"}]}, "h": {"$arrayElemAt": ["$a", {"$ceil": "$r"}]}},
				"in": {"$add": ["$$l", {"$multiply": [{"$mod": ["$r", 1]}, {"$subtract": ["$$h", "$$l"]}]}]}}}}}`,
	}, {
		Name:       "top-groups",
		RQL:        "from Orders group by PostalCode order by V desc, K select PostalCode as K, sum(Total) as V limit 3",
		PostgreSQL: "select doc->>'PostalCode' k, sum((doc->'Total')::numeric) v from orders group by 1 order by v desc, k limit 3",
		DuckDB:     "select PostalCode k, sum(Total) v from orders group by 1 order by v desc, k limit 3",
		MongoDB:    `{"$group": {"_id": "$PostalCode", "V": {"$sum": "$Total"}}}, {"$sort": {"V": -1, "_id": 1}}, {"$limit": 3}`,
	}, {
		Name: "unnest",
		RQL:  "from Orders unnest Lines as l group by l.Product select l.Product as K, sum(l.Quantity * l.PricePerUnit) as V",
		PostgreSQL: `select l->>'Product' k, sum((l->'Quantity')::numeric * (l->'PricePerUnit')::numeric) v
			from orders, jsonb_array_elements(doc->'Lines') l group by 1`,
		DuckDB: "select l.Product k, sum(l.Quantity * l.PricePerUnit) v from (select unnest(Lines) l from orders) group by 1",
		MongoDB: `{"$unwind": "$Lines"},
			{"$group": {"_id": "$Lines.Product", "V": {"$sum": {"$multiply": ["$Lines.Quantity", "$Lines.PricePerUnit"]}}}}`,
	}, {
		Name: "join",
		RQL:  "from Orders as o join Companies as c on id(c) = o.Company group by c.Name select c.Name as K, sum(o.Total) as V",
		PostgreSQL: `select c.doc->>'Name' k, sum((o.doc->'Total')::numeric) v
			from orders o join companies c on c.id = o.doc->>'Company' group by 1`,
		DuckDB: "select c.Name k, sum(o.Total) v from orders o join companies c on c.ID = o.Company group by 1",
		// It groups first, because a $lookup for each order takes many times as long.
		MongoDB: `{"$group": {"_id": "$Company", "V": {"$sum": "$Total"}}},
			{"$lookup": {"from": "Companies", "localField": "_id", "foreignField": "_id", "as": "c"}},
			{"$group": {"_id": {"$first": "$c.Name"}, "V": {"$sum": "$V"}}}`,
	}}
}
