package cli

import (
	"testing"
)

func TestParseAddress(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		remote, err := ParseServerOrDatabase(text)
		if err != nil {
			remote.BaseURL = ""
		}
		if remote.BaseURL != want || err != nil && !IsUsageError(err) {
			t.Errorf("ParseServerOrDatabase(%s) = %q, %v; want %q", text, remote.BaseURL, err, want)
		}
	}
	f("http://h:1/", "http://h:1")
	f("h:1/shop/", "http://h:1/databases/shop")
	f("[::1]:1/shop", "http://[::1]:1/databases/shop")
	f("HTTPS://h/databases/shop/docs?id=a", "https://h/databases/shop")
	f("http://h/studio/#/db/my%20shop/documents?collection=a/b", "http://h/databases/my%20shop")
	f("http://h/studio/index.html#/cluster", "http://h")
	f("http://h/studio", "http://h/databases/studio")
	f("http://h/databases", "http://h/databases/databases")
	f("shop", "") // A misplaced word must not be contacted as a host.
	f("orders.json", "")
	f("h:99999", "")
	f("http://h/shop/orders", "")
}

func FuzzParseAddress(f *testing.F) {
	f.Add("h:1/studio/#/db/a%2Fb/documents")
	f.Fuzz(func(t *testing.T, text string) {
		remote, err := ParseServerOrDatabase(text)
		if err != nil {
			return
		}
		// Commands parse the URL that normalizeURLArgument wrote, so parsing must be idempotent.
		if again, err := ParseServerOrDatabase(remote.BaseURL); err != nil || again != remote {
			t.Errorf("%q parses as %v, but its base URL parses as %v, %v; want the same result", text, remote, again, err)
		}
	})
}
