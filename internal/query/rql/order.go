package rql

// orderTypeWords holds the keywords that may follow "as", indexed by OrderType.
var orderTypeWords = [...]string{"", "string", "long", "double", "alphaNumeric"}

// String returns the keyword of the type, or "" for OrderDefault.
func (t OrderType) String() string { return orderTypeWords[t] }

// orderItems parses the orderings of the order by clause.
func (p *parser) orderItems() []OrderItem {
	items := make([]OrderItem, 0, 1)
	for {
		items = append(items, p.orderItem())
		if !p.accept(tokenComma) {
			return items
		}
	}
}

func (p *parser) orderItem() OrderItem {
	item := OrderItem{Pos: p.tok.pos}
	item.By = p.valueOrCondition(fieldOperand)
	switch item.By.(type) {
	case nil, *Path, *Call, *Case:
	default:
		p.fail(item.Pos, "expected a field to order by", "")
	}
	if p.acceptWord("as") {
		item.As = p.orderType()
	}
	item.Desc = p.acceptWord("desc") || p.acceptWord("descending")
	if (item.Desc || p.acceptWord("asc") || p.acceptWord("ascending")) && p.isWord("as") {
		p.failExpectedWithHint("a clause or the end of the query", "put the sort type before asc or desc: order by Total as double desc")
	}
	if t := p.peek(); p.isWord("nulls") && (t.isWord("first") || t.isWord("last")) {
		p.next()
		item.Nulls = NullsLast
		if p.isWord("first") {
			item.Nulls = NullsFirst
		}
		p.next()
	}
	return item
}

func (p *parser) orderType() OrderType {
	switch {
	case p.acceptWord("string"):
		return OrderString
	case p.acceptWord("long"):
		return OrderLong
	case p.acceptWord("double"):
		return OrderDouble
	case p.acceptWord("alphanumeric"):
		return OrderAlphaNumeric
	}
	p.failExpectedWithHint("an order type", "the types are string, long, double and alphaNumeric")
	return OrderDefault
}
