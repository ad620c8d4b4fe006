package linq

// eachValue calls fn for each item, or for the lambda's result if the call has a lambda. It skips
// nulls.
func (c call) values(fn func(v value)) {
	this := c.this()
	if this.isNull() {
		return
	}
	if this.kind != list && this.kind != object {
		c.fail(c.at, "%s has no items", this.kind)
		return
	}
	for i := range this.len() {
		if !c.step(c.at) {
			return
		}
		v := this.item(i)
		if len(c.lambda) > 0 {
			v = c.lambda[0].on(c.run, v)
		}
		if !v.isNull() {
			fn(v)
		}
	}
}

// total returns the sum of the values, and their count.
func (c call) total() (sum value, n int64) {
	sum = wholeValue(0)
	c.values(func(v value) {
		n++
		if v.kind == span {
			v = wholeValue(v.num)
		}
		if !v.isNumber() {
			c.fail(c.at, "cannot add %s", v.kind)
			return
		}
		sum = add(sum, v)
	})
	return c.finite(c.at, sum), n
}

// average returns the mean, including its fraction. As in C#, the mean of integers is a double.
func average(c call) value {
	sum, n := c.total()
	if n == 0 {
		return value{}
	}
	if sum.typ == wholeType {
		sum = sum.as(doubleType)
	}
	return ratio(sum, wholeValue(n))
}

// extreme returns the greatest value, or the least if sign is -1.
func (c call) extreme(sign int) value {
	best := value{}
	c.values(func(v value) {
		if best.isNull() || sign*order(v, best) > 0 {
			best = v
		}
	})
	return best
}

// extremeBy returns the first item for which the lambda returns the greatest value, or the least if
// sign is -1.
func (c call) extremeBy(sign int) value {
	best, most := value{}, value{}
	for _, v := range c.items() {
		if k := c.lambda[0].on(c.run, v); !k.isNull() && (most.isNull() || sign*order(k, most) > 0) {
			best, most = v, k
		}
	}
	return best
}

// aggregate folds the items with the lambda. The seed is the argument, or else the first item.
func aggregate(c call) value {
	all := c.items()
	var result value
	switch {
	case len(c.args) > 1:
		result = c.arg(1)
	case len(all) == 0:
		return value{}
	default:
		result, all = all[0], all[1:]
	}
	for _, v := range all {
		result = c.lambda[0].on2(c.run, result, v)
	}
	if len(c.lambda) > 1 {
		result = c.lambda[1].on(c.run, result)
	}
	return result
}
