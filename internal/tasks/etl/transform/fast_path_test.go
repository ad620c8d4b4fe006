package transform_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

// Each script also runs with a suffix that has no effect but rules out the fast path, so that the
// engine runs it. Both runs must give the same change, size and error.
//
// The table maps each script to whether it qualifies for the fast path. The scripts that do not
// qualify have, in order, a duplicate key, an integer key, an inherited property, arithmetic, and a
// second line that continues the call.
func TestApply_FastPathMatchesEngine(t *testing.T) {
	if strconv.IntSize < 64 {
		t.Skip("the engine reformats short numbers on 32-bit platforms")
	}
	s := newSourceDB(t)
	values := []string{
		`null`, `1.50`, `1.0`, `-0`, `1e3`, `3000000000`, `12345678901234567890.10`, `"a\né"`, `"2030-01-02T03:04:05"`,
		`[1.0,{}]`, `{}`, `{"length":2.0,"b":{"1":1,"0":null}}`, `false`,
	}
	for i, v := range values {
		s.put(fmt.Sprint("o/", i), "Orders", `"a":`+v)
	}
	for source, wantFastPath := range map[string]bool{
		"loadToOrders(this)": true,
		"loadTo('Orders', {Id: id(this), 'a b': this.a, none: this.none.more,});\nloadToLines({b: this?.a.b}) // done": true,
		"loadToOrders({n: this.a.length, y: this.a.Year})":                                                             true,
		"loadToOrders({'@metadata': this.a, b: this.a})":                                                               true,
		"loadToOrders(this); loadToOrders(this)":                                                                       true,
		"loadToOrders({a: this.a, a: this.b})":                                                                         false,
		"loadToOrders({a: this.a, '1': this.a})":                                                                       false,
		"loadToOrders({a: this.constructor.name})":                                                                     false,
		"loadToOrders({a: this.a + 1})":                                                                                false,
		"loadToOrders({a: this.a})\n(1)":                                                                               false,
	} {
		for _, def := range []etldef.Definition{ravenDef, sqlDef, kafkaDef} {
			fast, slow := s.newTask(def, ordersTransform(source)), s.newTask(def, ordersTransform(source+"\n;;void 0"))
			if fast.HasFastPath() != wantFastPath || slow.HasFastPath() {
				t.Fatalf("%s: HasFastPath() = %t; want the value listed for this script, and false once the no-op suffix is appended", source, fast.HasFastPath())
			}
			must(t, s.View(func(tx *storage.ReadTx) error {
				for row, err := range fast.cursor.Read(tx) {
					must(t, err)
					a, fastErr := fast.Apply(t.Context(), s.DB, tx, row)
					b, slowErr := slow.Apply(t.Context(), s.DB, tx, row)
					if a, b := fmt.Sprint(describe(&a.Change), a.Bytes, fastErr), fmt.Sprint(describe(&b.Change), b.Bytes, slowErr); a != b {
						t.Errorf("%s for %s:\n%s\nbut the engine returns\n%s", source, def.EtlType, a, b)
					}
				}
				return nil
			}))
		}
	}
}
