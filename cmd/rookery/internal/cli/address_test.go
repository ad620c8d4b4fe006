package cli

import (
	"testing"
)

// Each check gives an argument and the base URL that it must yield, or "" if the argument must be
// rejected with a usage error.
func TestParseServerOrDatabase_NormalizesOrRejectsURL(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		remote, err := ParseServerOrDatabase(text)
		if err != nil {
			remote.BaseURL = ""
		}
		if remote.BaseURL != want || err != nil && !IsUsageError(err) {
			t.Errorf("ParseServerOrDatabase(%s) = %q, %v; want %q", text, remote.BaseURL, err, want)
		}
	}
	check("http://h:1/", "http://h:1")
	check("h:1/shop/", "http://h:1/databases/shop")
	check("[::1]:1/shop", "http://[::1]:1/databases/shop")
	check("HTTPS://h/databases/shop/docs?id=a", "https://h/databases/shop")
	check("http://h/studio/#/db/my%20shop/documents?collection=a/b", "http://h/databases/my%20shop")
	check("http://h/studio/index.html#/cluster", "http://h")
	check("http://h/studio", "http://h/databases/studio")
	check("http://h/databases", "http://h/databases/databases")
	check("shop", "") // A bare word is probably a misplaced argument, so it is not taken for a host name.
	check("orders.json", "")
	check("h:99999", "")
	check("http://h/shop/orders", "")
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
