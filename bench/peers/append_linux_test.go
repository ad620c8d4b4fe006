package main

import (
	"bytes"
	"fmt"
	"os"
	"sync"
	"syscall"
	"testing"
)

// The data is in the file when append returns, even with many concurrent callers.
func TestAppender_WritesDataBeforeReturning(t *testing.T) {
	if testing.Short() {
		t.Skip("writes half a gigabyte")
	}
	dir := t.TempDir()
	a, err := newAppender(dir)
	if err != nil {
		t.Skipf("the appender is not supported on this file system: %v", err)
	}
	var wg sync.WaitGroup
	for g := range 16 {
		wg.Go(func() {
			for i := range 50 {
				text := fmt.Appendf(nil, "<%d/%d>", g, i)
				if err := a.append(text); err != nil {
					t.Error(err)
					return
				}
				if file := readJournalHead(t, dir+"/journal"); !bytes.Contains(file, text) {
					t.Errorf("%s was acknowledged, but is not in the file", text)
				}
			}
		})
	}
	wg.Wait()
	if err := a.append(make([]byte, writeBufferBytes+1)); err == nil {
		t.Error("append accepted more data than the buffer holds, want an error")
	}
}

// readJournalHead reads the part of the journal that the test can write to: at most one block for
// each of its 800 appends. It reads one more block as a margin.
func readJournalHead(t *testing.T, name string) []byte {
	t.Helper()
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Error(err)
		return nil
	}
	defer f.Close()
	text := make([]byte, 801*directIOBlockBytes)
	if _, err := f.ReadAt(text, 0); err != nil {
		t.Error(err)
	}
	return text
}
