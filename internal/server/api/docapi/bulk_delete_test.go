package docapi

import "testing"

// A batch can have millions of deletes, and deleteBytesMin allows for no further allocation.
func TestDecodeDelete_AllocatesOnlyCommandAndID(t *testing.T) {
	b := bulkRequest{buffers: new(bulkBuffers)}
	command, err := b.buffers.parseObject([]byte(`{"Type":"DELETE","Id":"orders/1"}`))
	if err != nil {
		t.Fatal(err)
	}
	var decoded bulkCommand
	allocations := testing.AllocsPerRun(100, func() { decoded, err = b.decodeDelete(command) })
	if err != nil || decoded.cmd == nil || allocations > 2 {
		t.Errorf("decodeDelete returned %v, %v with %v allocations, want a command with at most 2", decoded.cmd, err, allocations)
	}
}
