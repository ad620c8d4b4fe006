package transform_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
)

func TestCompile_RejectsInvalidScripts(t *testing.T) {
	wantError := func(def etldef.Definition, source, want string) {
		t.Helper()
		if _, err := transform.Compile(engine, def, ordersTransform(source)); err == nil ||
			!strings.Contains(err.Error(), want) || fault.Of(err) != fault.Invalid {
			t.Errorf("%s:\n got %v\nwant %s", source, err, want)
		}
	}
	wantError(sqlDef, "loadToOrders(this);\n  loadToOrdres({})", `transform "t": script, line 2, column 3: SqlTables has no "Ordres"; did you mean Orders?`)
	wantError(sqlDef, "loadTo('Invoices', this)", `line 1, column 8: SqlTables has no "Invoices": add it there`)
	wantError(sqlDef, "loadToOrders({a: varchr(this.a)})", "column 18: there is no function varchr; did you mean varchar?")
	wantError(sqlDef, "loadtoOrders(this)", "there is no function loadtoOrders; did you mean loadToOrders?")
	wantError(sqlDef, "this.a = 1 // loadToOrders(this)", "never calls loadTo, so nothing would be sent: add a call such as loadTo('Orders', this)")
	wantError(sqlDef, "loadToOrders({a:\n}})", "line 2, column 1")
	wantError(sqlDef, "}; loadToOrders(this); {", "line 1")
	wantError(sqlDef, "loadToOrders(partitionBy(1), this)", "partitionBy belongs to ETL of the type Olap, and this task is of the type Sql")
	wantError(sqlDef, "loadToOrders(this).addAttachment(loadAttachment('a'))", "addAttachment belongs to ETL of the type Raven")
	wantError(sqlDef, "loadToOrders(this); put('a', {})", "put() belongs to patches")
	wantError(sqlDef, "loadToOrders(this); function loadCountersOfOrdersBehavior() {}", "belongs to ETL of the type Raven")
	wantError(kafkaDef, "loadToOrders({a: $customPartitionValue})", "belongs to ETL of the type Olap")
	wantError(kafkaDef, "loadTo('', this)", "the name of the target is empty")
	wantError(kafkaDef, "loadToOrders(this); function deleteDocumentsBehavior() {}", "this task sends no deletes")
	wantError(ravenDef, "loadTo(this.Kind, this)", "the collection must be a string literal")
	wantError(ravenDef, "loadToOrders(this); addCounter(loadCounter('a'))", "is a method of what loadTo returns")
	wantError(ravenDef, "loadToOrders(this); function deleteDocumentsOfOrderBehavior() {}", "does not read the collection Order; did you mean Orders?")
	wantError(ravenDef, "loadToOrders(this); function deleteDocumentOfOrdersBehaviour() {}", "nothing calls deleteDocumentOfOrdersBehaviour")
	wantError(ravenDef, "loadToOrders(this); const deleteDocumentsBehavior = () => false", "declare it outside of all brackets")
	wantError(ravenDef, "loadToSales(this); function loadCountersOfOrdersBehavior() {}", "needs a call of loadToOrders")
	wantError(etldef.Definition{EtlType: sqlDef.EtlType}, " ", `without a script, documents go to the target with the name of their collection: SqlTables has no "Orders"`)
}

// Each expected string lists the targets that the script names, followed by whether the script may
// compute other targets at run time. In the RabbitMQ case, "[]" is a list with one empty name,
// which means the default exchange.
func TestCompile_FindsTargets(t *testing.T) {
	wantTargets := func(def etldef.Definition, source, want string) {
		t.Helper()
		compiled, err := transform.Compile(engine, def, ordersTransform(source))
		must(t, err)
		if got := fmt.Sprint(compiled.Targets()); got != want {
			t.Errorf("%s: Targets() (names, may compute others) = %s, want %s", source, got, want)
		}
	}
	wantTargets(sqlDef, "", "[Orders] false")
	wantTargets(sqlDef, "loadToOrders(this); this.Lines.forEach(loadToLines); loadTo(`Orders`, {})", "[Orders Lines] false")
	wantTargets(kafkaDef, "loadTo('a' + this.b, {loadToKey: this.loadToMember, s: 'loadToText()'})", "[] true")
	wantTargets(rabbitDef, "loadTo('', this, 'key')", "[] false")
	wantTargets(ravenDef, "function loadToBoth(o) { loadToA(o); loadToB(o) }\nloadToBoth(this)", "[A B] false")
	wantTargets(ravenDef, "const o = {twice(n) { return n }}, f = (g, {h}) => g(h(1)); for (const x of (this.a)) if (parseInt(x)) loadToA(new Date())", "[A] false")
	wantTargets(kafkaDef, "function varchar(s) { return s }\nloadToA({a: varchar(1), partitionBy: 2})", "[A] false")
}

// Compile must not panic on any script, and may reject one only with an error of the kind
// fault.Invalid or fault.TooLarge.
func FuzzCompile(f *testing.F) {
	f.Add("loadToOrders({a: varchar(this.a)}); function deleteDocumentsBehavior(id) { return `${id}` }")
	f.Add("loadTo('")
	f.Fuzz(func(t *testing.T, source string) {
		if _, err := transform.Compile(engine, sqlDef, ordersTransform(source)); err != nil && fault.Of(err) != fault.Invalid && fault.Of(err) != fault.TooLarge {
			t.Error(err)
		}
	})
}
