package script_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/script"
)

const strictDocument = `{"N":100,"Big":1e308,"Name":"a","Address":{"City":"b"},"Lines":[{"Total":1},{"Total":2}]}`

func TestRun_StrictRejectsValuesWithoutJSONForm(t *testing.T) {
	e := newEngine(t, 1)
	f := func(source, want string) {
		t.Helper()
		in := script.Input{Document: parseDoc(t, strictDocument), ID: "a/1", Host: &fakeHost{t: t}}
		if _, err := runPatch(t, e, source, in); err != nil {
			t.Errorf("%s: got %v without Strict", source, err)
		}
		in.Strict = true
		_, err := runPatch(t, e, source, in)
		if err == nil || fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", source, err, want)
		}
	}
	f(`this.N -= this.Fee`, `document "a/1" was not patched: N is NaN`)
	f(`this.Views++`, `?? 0`)
	f(`this.N /= 0`, `N is Infinity`)
	f(`this.Big *= -10`, `Big is -Infinity`)
	f(`this.Lines[1].Total *= args.rate`, `Lines[1].Total is NaN`)
	f(`this.Address['zip code'] = NaN`, `Address["zip code"] is NaN`)
	f(`this.Name = args.nmae`, `delete this.Name`)
	f(`this.Address = {...this.Address, City: args.ctiy}`, `delete this.Address.City`)
	f(`this.Lines = this.Lines.map(l => ({Total: l.Totl}))`, `Lines[0].Total is undefined`)
	f(`this.Lines.push(args.line)`, `Lines[2] is undefined`)
	f(`this.Lines[0] = undefined`, `splice`)
	f(`this.At = new Date(args.at)`, `At is an Invalid Date`)
	f(`this.Name = this.Name.trim`, `Name is a function`)
	f(`this.X = Symbol()`, `X is a symbol`)
	f(`this.X = {y: [new Map()]}`, `X.y[0] is a Map`)
	f(`this.X = new Set([1])`, `X is a Set`)
	f(`this.X = this.Lines.values()`, `X is a built-in object`)
	f(`this.X = new Number(NaN)`, `X is not a finite number`)
	f(`this.X = new Proxy({y: NaN}, {})`, `X.y is NaN`)
	f(`this.X = new Float64Array([NaN])`, `is NaN`)
	f(`put('b', {Sum: [0 / 0]})`, `put(): in an argument, Sum[0] is NaN`)
	f(`const o = load('b'); o.n = args.n; put('b', o)`, `n is undefined`)
	f(`incrementCounter(this, 'c', +args.by)`, `incrementCounter(): an argument is NaN`)
	f(`timeseries(this, 's').append(new Date('x'), 1)`, `an argument is an Invalid Date`)
}

func TestRun_StrictAcceptsOtherValues(t *testing.T) {
	e := newEngine(t, 1)
	f := func(doc, source, want string) {
		t.Helper()
		got, err := runPatch(t, e, source, script.Input{Document: parseDoc(t, doc), Host: &fakeHost{t: t}, Strict: true})
		if err != nil || string(got.Document) != want {
			t.Errorf("%s: got %s, %v, want %s", source, got.Document, err, want)
		}
	}
	f(`{"a":1}`, `this.b = args.b; this.c = {d: undefined}`, `{"a":1,"c":{}}`)
	f(`{"a":1}`, `this.tags.push(1); this.a = undefined; delete this.a`, `{}`)
	f(`{"a":1}`, `this.a = NaN; this.a = null; return [NaN, undefined]`, `{"a":null}`)
	f(`{"a":1}`, `load(NaN); put('b', {x: undefined}, undefined)`, `{"a":1}`)
	f(`{}`, `this.a = [new Date(0), new String('s'), new Proxy([1], {})]`, `{"a":["1970-01-01T00:00:00.000Z","s",[1]]}`)
	f(`{"h":[{"n":1},{"n":2}]}`, `this.h.pop(); this.h.unshift({n: args.n})`, `{"h":[{},{"n":1}]}`)
}
