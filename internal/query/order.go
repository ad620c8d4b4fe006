package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// translateOrder translates the order by clause into index orderings.
func (t *translator) translateOrder(items []rql.OrderItem) []inverted.Order {
	if len(items) == 0 {
		return nil
	}
	orders := make([]inverted.Order, len(items))
	for i, item := range items {
		o := inverted.Order{By: orderTypes[item.As]}
		switch by := item.By.(type) {
		case *rql.Path:
			o.Field = t.indexField(by, index.Plain)
			if item.As == rql.OrderDefault && t.isGrouped() && t.groups.isCountOrSum(o.Field) {
				o.By = inverted.ByDouble
			}
		case *rql.Call:
			// the parser has checked the arguments only for built-ins
			if t.rejectDeclaredOrder(by); t.err != nil {
				return nil
			}
			t.orderByCall(&o, by, item.As)
			if by.Name == "custom" {
				t.orderBySorter(&o, by, i)
			}
		}
		o.Descending, o.Nulls = item.Desc, inverted.Nulls(item.Nulls)
		orders[i] = o
	}
	return orders
}

// orderTypes is indexed by rql.OrderType.
var orderTypes = [...]inverted.SortType{inverted.ByValue, inverted.ByText, inverted.ByLong, inverted.ByDouble, inverted.ByAlphaNumeric}

// orderByCall translates an ordering by a built-in function.
// Counts and sums are sorted as numbers unless the query specifies a type.
func (t *translator) orderByCall(o *inverted.Order, c *rql.Call, sortType rql.OrderType) {
	switch c.Name {
	case "id":
		t.checkID(c)
		o.By = inverted.ByID
		t.checkIDOrder(c.Pos, sortType)
	case "score":
		o.By = inverted.ByScore
	case "random":
		o.By = inverted.ByRandom
		if len(c.Args) > 0 {
			o.Seed, _ = t.evalText(c.Args[0])
		}
		t.volatile = t.volatile || o.Seed == ""
	case "key", "avg", "min", "max", "median", "percentile":
		o.Field = t.aggregateField(c)
	case "count", "sum":
		o.Field = t.aggregateField(c)
		if sortType == rql.OrderDefault {
			o.By = inverted.ByDouble
		}
	case "custom":
		if sortType != rql.OrderDefault {
			t.reject(c.Pos, "custom() defines its own order", "remove the type")
		}
	case "spatial.distance":
		t.orderByDistance(o, c)
	default:
		t.reject(c.Pos, c.Name+"() cannot order rows", "order by a field or an expression")
	}
}

func (pl *planner) checkIDOrder(at rql.Pos, sortType rql.OrderType) {
	if sortType > rql.OrderString {
		pl.reject(at, "IDs are always sorted as strings", "remove the type")
	}
}

// rejectDeclaredOrder rejects c if it calls a declared function.
func (pl *planner) rejectDeclaredOrder(c *rql.Call) {
	if pl.isDeclared(c) {
		pl.reject(c.Pos, fmt.Sprintf("the function %s() is not supported in order by", c.Name),
			"select its result under a name, and order by that name")
	}
}
