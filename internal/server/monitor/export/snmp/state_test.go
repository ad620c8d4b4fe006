package snmp

import (
	"bytes"
	"crypto/rand"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestBoot_KeepsEngineAndNumbers(t *testing.T) {
	disk := memfs.New()
	first, err := Boot(disk, "snmp", rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if err := first.WithNames(map[string][]string{"Old": nil, "Shop": {"y", "x"}}).Save(disk, "snmp"); err != nil {
		t.Fatal(err)
	}
	second, err := Boot(disk, "snmp", rand.Reader)
	if err != nil || second.Boots != 2 || !bytes.Equal(second.EngineID, first.EngineID) {
		t.Fatalf("got %+v, %v; want the second boot of %+v", second, err, first)
	}
	names := map[string][]string{"Added": nil, "SHOP": {"a", "Y"}}
	s := second.WithNames(names)
	shop := s.Databases.Names["shop"]
	indexes := shop.Indexes.Names
	got := [...]uint32{shop.Number, s.Databases.Names["added"].Number, indexes["y"].Number, indexes["a"].Number}
	if want := [...]uint32{2, 3, 2, 3}; got != want {
		t.Errorf("got numbers %v, want %v", got, want)
	}
	if s.WithNames(names) != s || len(second.Databases.Names["shop"].Indexes.Names) != 2 {
		t.Error("WithNames copied an unchanged state, or modified its receiver")
	}

	if err := vfs.WriteFileDurable(disk, "snmp", []byte(`{"Version":1}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := Boot(disk, "snmp", rand.Reader); err == nil {
		t.Error("a damaged file was accepted")
	}
}

func TestNumbering_ForgetsManyDeletedNames(t *testing.T) {
	var names []string
	for i := range retiredNamesMax + 2 {
		names = append(names, strconv.Itoa(i))
	}
	n := Numbering{}.withNames(names).withNames([]string{"0", "new"})
	if len(n.Names) != 2 || n.Names["0"].Number != 1 || n.Names["new"].Number != retiredNamesMax+3 {
		t.Errorf("got %d names, with %v and %v", len(n.Names), n.Names["0"], n.Names["new"])
	}
}
