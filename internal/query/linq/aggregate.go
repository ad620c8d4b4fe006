package linq

// eachValue calls fn for each item of the receiver or, if the call has a lambda, for the lambda's
// result for each item. It skips nulls.
func (c call) eachValue(fn func(v value)) {
	this := c.this()
	if this.isNull() {
		return
	}
	if this.kind == text {
		this = toCharArray(c)
	}
	if this.kind != list && this.kind != object {
		c.fail(c.off, "%s has no items", this.kind)
		return
	}
	for i := range this.len() {
		if !c.step(c.off) {
			return
		}
		v := this.item(i)
		if len(c.lambdas) > 0 {
			v = c.lambdas[0].call1(c.run, v)
		}
		if !v.isNull() {
			fn(v)
		}
	}
}

// sumAndCount returns the sum of the values, and their count. A time span counts as its ticks.
func (c call) sumAndCount() (sum value, n int64) {
	sum = intValue(0)
	c.eachValue(func(v value) {
		n++
		if span, ok := spanToTicks(v); ok {
			v = intValue(span.num)
		}
		if v = v.promoted(); !v.isNumber() {
			c.fail(c.off, "cannot add %s", v.kind)
			return
		}
		sum = add(sum, v)
	})
	return c.checkFinite(c.off, sum), n
}

// average returns the mean, including its fraction. As in C#, the mean of integers is a double.
func average(c call) value {
	sum, n := c.sumAndCount()
	if n == 0 {
		return c.emptyAggregate()
	}
	if sum.typ == integerType || sum.typ == storedInteger && c.builder.options.IntegerDivision {
		sum = sum.withType(doubleType)
	}
	return ratio(sum, intValue(n))
}

// minOrMax returns the greatest value, or the least if sign is -1.
func (c call) minOrMax(sign int) value {
	best := value{}
	c.eachValue(func(v value) {
		if best.isNull() || sign*compareForSort(v, best) > 0 {
			best = v
		}
	})
	if best.isNull() {
		return c.emptyAggregate()
	}
	return best
}

// emptyAggregate returns the result of Min, Max or Average without values: null if all items are
// null, and a missing value if there are no items.
func (c call) emptyAggregate() value {
	if len(c.items()) == 0 {
		return value{}
	}
	return nullValue
}

// minOrMaxBy returns the first item for which the lambda returns the greatest value, or the least
// if sign is -1.
func (c call) minOrMaxBy(sign int) value {
	best, bestKey := value{}, value{}
	for _, v := range c.items() {
		if k := c.lambdas[0].call1(c.run, v); !k.isNull() && (bestKey.isNull() || sign*compareForSort(k, bestKey) > 0) {
			best, bestKey = v, k
		}
	}
	return best
}

// aggregate folds the items with the first lambda. The seed is the argument, or else the first
// item. An optional second lambda transforms the result.
func aggregate(c call) value {
	items := c.items()
	var result value
	switch {
	case len(c.args) > 1:
		result = c.arg(1)
	case len(items) == 0:
		return value{}
	default:
		result, items = items[0], items[1:]
	}
	for _, v := range items {
		result = c.lambdas[0].call2(c.run, result, v)
	}
	if len(c.lambdas) > 1 {
		result = c.lambdas[1].call1(c.run, result)
	}
	return result
}
