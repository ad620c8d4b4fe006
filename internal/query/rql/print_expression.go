package rql

// FormatValueWith is like FormatValue, but lets formatPath print the paths.
func FormatValueWith(v Value, formatPath func(*Path) string) string {
	p := printer{formatPath: formatPath}
	p.value(v)
	return string(p.b)
}

func (p *printer) operator(c *Call) {
	if len(c.Args) == 1 {
		_, isNumber := c.Args[0].(*NumberLit)
		p.text("-")
		p.valueInParensIf(c.Args[0], isNumber || precedenceOf(c.Args[0]) != notOperator)
		return
	}
	p.valueInParensIf(c.Args[0], precedenceOf(c.Args[0]) < c.precedence() || isAmbiguousLiteral(c.Args[0]))
	p.text(" " + c.Name + " ")
	p.valueInParensIf(c.Args[1], precedenceOf(c.Args[1]) <= c.precedence())
}

func precedenceOf(v Value) precedence {
	if c, ok := v.(*Call); ok {
		return c.precedence()
	}
	return notOperator
}

// isAmbiguousLiteral reports whether v would be read as a name at the start of a key or of the argument
// of an aggregate.
func isAmbiguousLiteral(v Value) bool {
	switch v.(type) {
	case *StringLit, *BoolLit, *NullLit:
		return true
	}
	return false
}

func (p *printer) valueInParensIf(v Value, needsParens bool) {
	if !needsParens {
		p.value(v)
		return
	}
	p.text("(")
	p.value(v)
	p.text(")")
}

// leadingValue prints v in a place where a string would be read as a field.
func (p *printer) leadingValue(v Value) {
	_, isString := v.(*StringLit)
	p.valueInParensIf(v, isString)
}

func (p *printer) aggregateArgs(c *Call) {
	if c.IsDistinct {
		p.text("distinct ")
	}
	p.valueInParensIf(c.Args[0], isAmbiguousLiteral(c.Args[0]))
	for _, arg := range c.Args[1:] {
		p.nextArg(arg)
	}
}

func (p *printer) caseExpression(c *Case) {
	if c.IsCondition {
		p.term(c.Branches[0].When, func(Condition) bool { return true })
		return
	}
	p.text("case")
	for _, b := range c.Branches {
		p.text(" when ")
		p.condition(b.When)
		p.text(" then ")
		p.value(b.Then)
	}
	if c.Else != nil {
		p.text(" else ")
		p.value(c.Else)
	}
	p.text(" end")
}
