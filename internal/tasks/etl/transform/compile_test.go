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
	f := func(def etldef.Definition, source, want string) {
		t.Helper()
		if _, err := transform.Compile(engine, def, ordersTransform(source)); err == nil ||
			!strings.Contains(err.Error(), want) || fault.Of(err) != fault.Invalid {
			t.Errorf("%s:\n got %v\nwant %s", source, err, want)
		}
	}
	f(sql, "loadToOrders(this);\n  loadToOrdres({})", `transform "t": script, line 2, column 3: SqlTables has no "Ordres"; did you mean Orders?`)
	f(sql, "loadTo('Invoices', this)", `line 1, column 8: SqlTables has no "Invoices": add it there`)
	f(sql, "loadToOrders({a: varchr(this.a)})", "column 18: there is no function varchr; did you mean varchar?")
	f(sql, "loadtoOrders(this)", "there is no function loadtoOrders; did you mean loadToOrders?")
	f(sql, "this.a = 1 // loadToOrders(this)", "never calls loadTo, so nothing would be sent: add a call such as loadTo('Orders', this)")
	f(sql, "loadToOrders({a:\n}})", "line 2, column 1")
	f(sql, "}; loadToOrders(this); {", "line 1")
	f(sql, "loadToOrders(partitionBy(1), this)", "partitionBy belongs to ETL of the type Olap, and this task is of the type Sql")
	f(sql, "loadToOrders(this).addAttachment(loadAttachment('a'))", "addAttachment belongs to ETL of the type Raven")
	f(sql, "loadToOrders(this); put('a', {})", "put() belongs to patches")
	f(sql, "loadToOrders(this); function loadCountersOfOrdersBehavior() {}", "belongs to ETL of the type Raven")
	f(kafka, "loadToOrders({a: $customPartitionValue})", "belongs to ETL of the type Olap")
	f(kafka, "loadTo('', this)", "the name of the target is empty")
	f(kafka, "loadToOrders(this); function deleteDocumentsBehavior() {}", "this task sends no deletes")
	f(raven, "loadTo(this.Kind, this)", "the collection must be written out")
	f(raven, "loadToOrders(this); addCounter(loadCounter('a'))", "is a method of what loadTo returns")
	f(raven, "loadToOrders(this); function deleteDocumentsOfOrderBehavior() {}", "does not read the collection Order; did you mean Orders?")
	f(raven, "loadToOrders(this); function deleteDocumentOfOrdersBehaviour() {}", "nothing calls deleteDocumentOfOrdersBehaviour")
	f(raven, "loadToOrders(this); const deleteDocumentsBehavior = () => false", "declare it outside of all brackets")
	f(raven, "loadToSales(this); function loadCountersOfOrdersBehavior() {}", "needs a call of loadToOrders")
	f(etldef.Definition{EtlType: sql.EtlType}, " ", `without a script, documents go to the target with the name of their collection: SqlTables has no "Orders"`)
}

func TestCompile_Targets(t *testing.T) {
	f := func(def etldef.Definition, source, want string) {
		t.Helper()
		compiled, err := transform.Compile(engine, def, ordersTransform(source))
		must(t, err)
		if got := fmt.Sprint(compiled.Targets()); got != want {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
	f(sql, "", "[Orders] false")
	f(sql, "loadToOrders(this); this.Lines.forEach(loadToLines); loadTo(`Orders`, {})", "[Orders Lines] false")
	f(kafka, "loadTo('a' + this.b, {loadToKey: this.loadToMember, s: 'loadToText()'})", "[] true")
	f(rabbit, "loadTo('', this, 'key')", "[] false")
	f(raven, "function loadToBoth(o) { loadToA(o); loadToB(o) }\nloadToBoth(this)", "[A B] false")
	f(raven, "const o = {twice(n) { return n }}, f = (g, {h}) => g(h(1)); for (const x of (this.a)) if (parseInt(x)) loadToA(new Date())", "[A] false")
	f(kafka, "function varchar(s) { return s }\nloadToA({a: varchar(1), partitionBy: 2})", "[A] false")
}

func FuzzCompile(f *testing.F) {
	f.Add("loadToOrders({a: varchar(this.a)}); function deleteDocumentsBehavior(id) { return `${id}` }")
	f.Add("loadTo('")
	f.Fuzz(func(t *testing.T, source string) {
		if _, err := transform.Compile(engine, sql, ordersTransform(source)); err != nil && fault.Of(err) != fault.Invalid && fault.Of(err) != fault.TooLarge {
			t.Error(err)
		}
	})
}
