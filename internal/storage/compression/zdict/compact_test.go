package zdict_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

func TestReencodeCompact_StaysSmallAfterManyUpdates(t *testing.T) {
	t.Parallel()
	orders := compressiontest.NewOrders(1)
	trained, err := zdict.TrainCompact(1, orders.Many(256), nil)
	if err != nil || trained.Ratio() < 3 {
		t.Fatalf("the ratio is %.1f, %v, want at least 3", trained.Ratio(), err)
	}
	d, err := zdict.NewDecoder(&zdict.Dictionary{ID: 1, Name: zdict.CompactPrefix, Bytes: trained.Bytes}, zdict.DecoderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	comma := []byte{','}
	fields := bytes.Split(orders.Next(), comma)
	var stored []byte
	for i := range 2000 {
		fields[i*7%38] = bytes.Split(orders.Next(), comma)[i*7%38]
		stored = d.ReencodeCompact(nil, bytes.Join(fields, comma), stored)
	}
	if got, fresh := len(stored), len(d.EncodeCompact(nil, bytes.Join(fields, comma))); got > fresh+fresh/5 {
		t.Errorf("the value takes %d bytes, but only %d if it is encoded anew", got, fresh)
	}
}
