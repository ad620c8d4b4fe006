package script_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

// orderJSON returns a document of about 1 KB.
func orderJSON() string {
	var lines []string
	for i := range 6 {
		lines = append(lines, fmt.Sprintf(`{"Product":"products/%d-A","ProductName":"Queso Cabrales %d","PricePerUnit":%d.50,"Quantity":12,"Discount":0.05}`,
			i, i, 14+i))
	}
	return `{"Company":"companies/85-A","Employee":"employees/5-A","Freight":32.38,"Lines":[` + strings.Join(lines, ",") +
		`],"OrderedAt":"1996-07-04T00:00:00.0000000","RequireAt":"1996-08-01T00:00:00.0000000","n":1,"x":1,"ShipTo":{"City":"Reims","Country":"France","Line1":"59 rue de l'Abbaye","Line2":null,"Location":{"Latitude":49.25,"Longitude":4.03},"PostalCode":"51100","Region":null},"ShipVia":"shippers/3-A","ShippedAt":"1996-07-16T00:00:00.0000000","@metadata":{"@collection":"Orders"}}`
}

// BenchmarkRun measures one run on an order. The cases "assign" and "increment" take the fast path;
// the others use the engine.
func BenchmarkRun(b *testing.B) {
	e := newEngine(b, 1)
	in := script.Input{Document: parseDoc(b, orderJSON()), Args: parseDoc(b, `{"v":5}`)}
	bench := func(name, source string, kind script.Kind) {
		b.Run(name, func(b *testing.B) {
			p, err := e.Compile(source, kind)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				if _, err := e.Run(context.Background(), p, in); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	bench("nothing", ``, script.PatchBody)
	bench("assign", `this.x = args.v`, script.PatchBody)
	bench("increment", `this.n = this.n ? this.n + args.v : args.v`, script.PatchBody)
	bench("push", `this.Lines.push(args.v)`, script.PatchBody)
	bench("map", `({ company: this.Company, city: this.ShipTo.City, total: this.Lines.reduce((t, l) => t + l.PricePerUnit * l.Quantity, 0) })`, script.Expression)
	// For comparison: the cost of converting through JSON text instead of using lazy objects.
	bench("throughJSON", fmt.Sprintf(`const o = JSON.parse(%q); o.x = args.v; return JSON.stringify(o)`, orderJSON()), script.PatchBody)
	bench("loop=4000", `for (let i = 0; i < 4000; i++) {}`, script.PatchBody)
}

// BenchmarkCompile compiles a different source in each iteration, so that it always misses the
// program cache.
func BenchmarkCompile(b *testing.B) {
	e := newEngine(b, 1)
	i := 0
	for b.Loop() {
		i++
		if _, err := e.Compile(fmt.Sprintf("this.x = args.v + %d", i), script.PatchBody); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkRuntime measures the cost of a stopped script, whose runtime is discarded.
func BenchmarkRuntime(b *testing.B) {
	e := newEngine(b, 1)
	p, err := e.Compile(`for (;;) {}`, script.PatchBody)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, err := e.Run(context.Background(), p, script.Input{Limits: script.Limits{Steps: 1}}); err == nil {
			b.Fatal("the endless loop ended without an error, want a step limit error")
		}
	}
}
