package main

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// exampleURL is the address of a server without settings, and of the demo.
const exampleURL = "http://127.0.0.1:8080"

// address is what a URL on the command line names: a server, and perhaps one of its databases.
type address struct {
	server   string // http://127.0.0.1:8080
	database string
	path     string // as written, unless it is that of the Studio or of the API: a proxy may serve the server under it
}

// parseAddress reads URL and URL/DATABASE, also as the Studio and the API write them. scheme is for a text that has none.
func parseAddress(text, scheme string) (address, error) {
	whole, hasScheme := text, strings.Contains(text, "://")
	if !hasScheme {
		whole = scheme + "://" + text
	}
	u, err := url.Parse(whole)
	// Without scheme and port, any word would be a host: the name of a database or of a file, too.
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || !hasScheme && u.Port() == "" {
		return address{}, usagef("%q is not a URL: expected one such as %s for a server, or %[2]s/shop for a database", text, exampleURL)
	}
	if _, err := strconv.ParseUint(u.Port(), 10, 16); err != nil && u.Port() != "" {
		return address{}, usagef("%q is not a URL: a port is at most 65535", text)
	}
	a := address{server: (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String()}
	path := strings.Trim(u.EscapedPath(), "/")
	first, rest, _ := strings.Cut(path, "/")
	switch {
	case first == "studio" && (rest != "" || strings.Contains(text, "#") || strings.HasSuffix(u.Path, "/")): // URL/studio is a database
		if view, ok := strings.CutPrefix(u.EscapedFragment(), "/db/"); ok {
			view, _, _ = strings.Cut(view, "?")
			a.database, _, _ = strings.Cut(view, "/")
		}
	case first == "databases" && rest != "":
		a.database, _, _ = strings.Cut(rest, "/")
	case rest == "":
		a.database, a.path = first, path
	default:
		a.path = path
	}
	if a.database, err = url.PathUnescape(a.database); err != nil {
		return address{}, usagef("%q is not a URL: %v", text, err)
	}
	return a, nil
}

// remote returns the database of a, or else its server.
func (a address) remote() remoteDatabase {
	if a.database == "" {
		return remoteDatabase{base: a.server}
	}
	return remoteDatabase{base: a.server + "/databases/" + url.PathEscape(a.database), name: a.database}
}

// parseServerOrDatabase reads URL[/DATABASE].
func parseServerOrDatabase(text string) (remoteDatabase, error) {
	a, err := parseAddress(text, "http")
	if err == nil && a.database == "" && a.path != "" {
		err = usagef("%q has no database name: expected a URL such as %s/shop", text, a.server)
	}
	return a.remote(), err
}

// parseDatabaseURL reads URL/DATABASE.
func parseDatabaseURL(text string) (remoteDatabase, error) {
	db, err := parseServerOrDatabase(text)
	if err == nil && db.name == "" {
		err = usagef("%q has no database name: expected a URL such as %s/shop. 'rookery database list %[2]s' shows the names", text, db.base)
	}
	return db, err
}

// urlArgument returns how the usage line of cmd names its first argument, if that can be a URL: URL, URL/DATABASE, URL|DIR and so on.
func urlArgument(cmd *cobra.Command) string {
	if words := strings.Fields(cmd.Use); len(words) > 1 && strings.Contains(words[1], "URL") {
		return words[1]
	}
	return ""
}

// looksLikeURL tells a URL from the name of a file.
func looksLikeURL(text string) bool {
	if strings.Contains(text, "://") {
		return true
	}
	_, err := parseAddress(text, "http")
	return err == nil && !exists(text)
}

// checkAddress refuses a first argument that is not the URL that cmd takes.
func checkAddress(cmd *cobra.Command, args []string) (err error) {
	switch form := urlArgument(cmd); {
	case form == "" || len(args) == 0 || strings.Contains(form, "|") && !looksLikeURL(args[0]):
	case form == "URL/DATABASE":
		_, err = parseDatabaseURL(args[0])
	default:
		_, err = parseAddress(args[0], "http")
	}
	return err
}

// spellOutAddress rewrites the first argument, so that commands meet one form only: the URL of the server, or that of a database in the API.
func spellOutAddress(cmd *cobra.Command, args []string) error {
	form := urlArgument(cmd)
	if form == "" || len(args) == 0 || strings.Contains(form, "|") && !looksLikeURL(args[0]) {
		return nil
	}
	a, err := parseAddress(args[0], usualScheme(cmd))
	if err != nil {
		return err
	}
	switch route := commandsAccess[pathOf(cmd)].route; {
	case a.path != "" && a.database == "":
		args[0] = a.server + "/" + a.path
	case strings.Contains(form, "DATABASE") || strings.Contains(route, "{db}"):
		args[0] = a.remote().base
	case a.path != "" && servedAt(cmd, a.server+"/"+a.path):
		args[0] = a.server + "/" + a.path
	case a.database != "" && !strings.HasPrefix(route, http.MethodGet): // "cluster remove URL/shop B" must not be taken for a change of shop alone
		return usagef("this command is for the whole server, not for the database %q: use %s", a.database, a.server)
	default:
		args[0] = a.server
	}
	return nil
}

// usualScheme is that of a URL without one: credentials are for secured servers.
func usualScheme(cmd *cobra.Command) string {
	if httpClient(cmd.Context()) != http.DefaultClient {
		return "https"
	}
	return "http"
}

// servedAt tells whether a proxy serves the API under base.
func servedAt(cmd *cobra.Command, base string) bool {
	var build struct{ FullVersion string }
	return getJSON(cmd.Context(), base+"/build/version", &build) == nil && build.FullVersion != ""
}

// onDatabase returns a command whose first argument is URL/DATABASE. do gets the others.
func onDatabase(use, short string, args cobra.PositionalArgs, do func(cmd *cobra.Command, db remoteDatabase, args []string) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) error {
		db, err := parseDatabaseURL(args[0])
		if err != nil {
			return err
		}
		return do(cmd, db, args[1:])
	}}
}

// onServer is onDatabase for URL and URL[/DATABASE]. Without a database, at has no name.
func onServer(use, short string, args cobra.PositionalArgs, do func(cmd *cobra.Command, at remoteDatabase, args []string) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) (err error) {
		at := remoteDatabase{base: args[0]}
		if urlArgument(cmd) != "URL" {
			if at, err = parseServerOrDatabase(args[0]); err != nil {
				return err
			}
		}
		return do(cmd, at, args[1:])
	}}
}
