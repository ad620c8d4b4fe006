package writeset

import (
	"testing"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

func sample() []byte {
	data := bundle.AppendItem([]byte{itemRecord}, &bundle.Item{Kind: bundle.Tombstones, ID: "items/1"})
	hash := blob.Hash{7}
	data = append(append(append(data, contentRecord), hash[:]...), 2, 'h', 'i')
	const settled = "A:1-AAAAAAAAAAAAAAAAAAAAAA"
	return append(append(data, settledRecord, byte(len(settled))), settled...)
}

func TestDecode_ReadsEveryKindOfRecord(t *testing.T) {
	t.Parallel()
	set, err := decode(sample())
	if err != nil || len(set.items) != 1 || len(set.contents) != 1 || len(set.settled) != 1 {
		t.Fatalf("decode = %+v, %v, want one record of each kind", set, err)
	}
	if c := set.contents[0]; set.items[0].ID != "items/1" || c.hash != (blob.Hash{7}) || string(c.data) != "hi" {
		t.Errorf("decode = %+v, want the sample", set)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sample())
	f.Add([]byte{contentRecord, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		set, err := decode(data)
		for _, c := range set.contents {
			if err == nil && len(c.hash)+len(c.data) >= len(data) {
				t.Errorf("a content of %d bytes came from %d bytes", len(c.data), len(data))
			}
		}
	})
}
