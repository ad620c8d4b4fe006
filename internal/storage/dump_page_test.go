package storage_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// dumpedPages returns the output of DumpPage for every page, and its error for the first page past
// the end.
func dumpedPages(env *storage.Env) (pages []string, endErr error) {
	for no := storage.PageNo(0); ; no++ {
		var text strings.Builder
		if err := env.DumpPage(&text, no); err != nil {
			return pages, err
		}
		pages = append(pages, text.String())
	}
}

// reopenedPages opens the environment read-only and returns its dumpedPages.
func reopenedPages(t *testing.T, opts storage.Options) (pages []string, endErr error) {
	t.Helper()
	opts.ReadOnly = true
	env, err := storage.Open(opts)
	must(t, err)
	defer func() { must(t, env.Close()) }()
	return dumpedPages(env)
}

// wantDumped returns the number of the first page whose dump contains all of words, and fails the
// test if there is none.
func wantDumped(t *testing.T, pages []string, words ...string) int {
	t.Helper()
	for no, text := range pages {
		missing := false
		for _, word := range words {
			missing = missing || !strings.Contains(text, word)
		}
		if !missing {
			return no
		}
	}
	t.Fatalf("no page contains %q in\n%s", words, strings.Join(pages, ""))
	return 0
}

// The test dumps all pages of an intact environment, and again after it has damaged two of them. A
// dump reports damage with "does not match" or "invalid", so neither may occur at first.
//
// wantSealField is the label of a line that depends on how pages are protected: the checksum of a
// plain page, or the nonce of an encrypted one. wantDamageText is the expected report for a
// modified page.
func TestDumpPage_ShowsHeaders(t *testing.T) {
	checkDump := func(opts func(disk *memfs.FS) storage.Options, wantSealField, wantDamageText string) {
		t.Helper()
		disk := memfs.New(memfs.WithoutCrashTracking())
		env, err := storage.Open(opts(disk))
		must(t, err)
		must(t, put(env, "large", strings.Repeat("x", 3*page.SizeBytes)))
		must(t, put(env, "key", "value"))
		must(t, env.Close())

		pages, endErr := reopenedPages(t, opts(disk))
		if want := fmt.Sprintf("page %d is beyond the end", len(pages)); endErr == nil || !strings.Contains(endErr.Error(), want) {
			t.Errorf("past the last page: got %v, want %q", endErr, want)
		}
		all := strings.Join(pages, "")
		if strings.Contains(all, "match") || strings.Contains(all, "invalid") {
			t.Errorf("intact pages are reported as damaged:\n%s", all)
		}
		wantDumped(t, pages, "page 0: reserved")
		wantDumped(t, pages, "page 2: bitmap", "number       2\n", "flags        0\n")
		leaf := wantDumped(t, pages, ": leaf", "transaction  ", wantSealField, ", valid")
		run := wantDumped(t, pages, ": overflow", fmt.Sprintf("overflow     %d\n", 3*page.SizeBytes), wantSealField, ", valid")
		wantDumped(t, pages, fmt.Sprintf("page %d: in the overflow run that starts at page %d\n", run+3, run))

		disk.Corrupt(dataFile, func(b []byte) []byte {
			// corrupt a byte of an entry
			b[(leaf+1)*page.SizeBytes-1]++
			// overwrite a page with another one
			copy(b[run*page.SizeBytes:(run+1)*page.SizeBytes], b[leaf*page.SizeBytes:])
			return b
		})
		pages, _ = reopenedPages(t, opts(disk))
		if got := pages[leaf]; !strings.Contains(got, wantDamageText) {
			t.Errorf("a damaged page: got\n%swant %q", got, wantDamageText)
		}
		if got, want := pages[run], fmt.Sprintf("found page %d in its place", leaf); !strings.Contains(got, want) {
			t.Errorf("a misplaced page: got\n%swant %q", got, want)
		}
	}
	plain := func(disk *memfs.FS) storage.Options {
		opts := storagetest.Options(disk)
		opts.Encryption = nil
		return opts
	}
	checkDump(plain, "checksum     ", "does not match the computed checksum ")
	for _, algorithm := range algorithms {
		checkDump(func(disk *memfs.FS) storage.Options { return encryptedOptions(disk, algorithm) }, "nonce        ", "does not match the page")
	}
}

// An unflushed page has no checksum yet, and a freed page is shown without its header.
func TestDumpPage_ShowsUnflushedAndFreePages(t *testing.T) {
	opts := encryptedOptions(memfs.New(), crypt.AESGCM)
	env := storagetest.OpenWith(t, opts)
	must(t, put(env, "large", strings.Repeat("x", 3*page.SizeBytes)))
	pages, _ := dumpedPages(env)
	run := wantDumped(t, pages, ": overflow", "only in the journals")
	wantDumped(t, pages, fmt.Sprintf("in the overflow run that starts at page %d", run))
	must(t, put(env, "large", "small"))
	pages, _ = dumpedPages(env)
	wantDumped(t, pages, fmt.Sprintf("page %d: free\n", run+1))
}
