package cli

import (
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// ExampleURL is the default address of a server and of the demo.
const ExampleURL = "http://127.0.0.1:8080"

// Address is a parsed URL argument: a server and, optionally, one of its databases.
type Address struct {
	Server   string // such as http://127.0.0.1:8080
	Database string
	// Path is the path as the user wrote it, without the outer slashes. It may be the prefix under
	// which a proxy serves the server. A path of one segment could also name a database, so it sets
	// both Database and Path, and the caller decides (see ServesAPI). Path is empty for URLs of the
	// Studio and of database routes.
	Path string
}

// ParseAddress parses URL and URL/DATABASE. It also accepts the URLs of Studio views and of API
// routes. If text has no scheme, the given scheme is used.
func ParseAddress(text, scheme string) (Address, error) {
	fullURL, hasScheme := text, strings.Contains(text, "://")
	if !hasScheme {
		fullURL = scheme + "://" + text
	}
	u, err := url.Parse(fullURL)
	// Require a scheme or a port. Otherwise any word, such as the name of a database or a file,
	// would parse as a host.
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || !hasScheme && u.Port() == "" {
		return Address{}, Usagef("%q is not a URL: expected one such as %s for a server, or %[2]s/shop for a database", text, ExampleURL)
	}
	if _, err := strconv.ParseUint(u.Port(), 10, 16); err != nil && u.Port() != "" {
		return Address{}, Usagef("%q is not a URL: the port must be at most 65535", text)
	}
	a := Address{Server: (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String()}
	path := strings.Trim(u.EscapedPath(), "/")
	first, rest, _ := strings.Cut(path, "/")
	switch {
	case first == "studio" && (rest != "" || strings.Contains(text, "#") || strings.HasSuffix(u.Path, "/")):
		// This is the URL of a Studio view. A bare URL/studio does not get here: it names a
		// database called "studio".
		if view, ok := strings.CutPrefix(u.EscapedFragment(), "/db/"); ok {
			view, _, _ = strings.Cut(view, "?")
			a.Database, _, _ = strings.Cut(view, "/")
		}
	case first == "databases" && rest != "":
		a.Database, _, _ = strings.Cut(rest, "/")
	case rest == "":
		a.Database, a.Path = first, path
	default:
		a.Path = path
	}
	if a.Database, err = url.PathUnescape(a.Database); err != nil {
		return Address{}, Usagef("%q is not a URL: %v", text, err)
	}
	return a, nil
}

// Remote returns the database that a names, or its server if it names no database.
func (a Address) Remote() Remote {
	if a.Database == "" {
		return Remote{BaseURL: a.Server}
	}
	return Remote{BaseURL: a.Server + "/databases/" + url.PathEscape(a.Database), Name: a.Database}
}

// ParseServerOrDatabase parses a URL[/DATABASE] argument. A path of several segments is a usage
// error, unless it belongs to the Studio or to a route of a database.
func ParseServerOrDatabase(text string) (Remote, error) {
	a, err := ParseAddress(text, "http")
	if err == nil && a.Database == "" && a.Path != "" {
		err = Usagef("%q has no database name: expected a URL such as %s/shop", text, a.Server)
	}
	return a.Remote(), err
}

// ParseDatabaseURL parses a URL/DATABASE argument. A missing database is a usage error.
func ParseDatabaseURL(text string) (Remote, error) {
	db, err := ParseServerOrDatabase(text)
	if err == nil && db.Name == "" {
		err = Usagef("%q has no database name: expected a URL such as %s/shop. 'rookery database list %[2]s' shows the names",
			text, db.BaseURL)
	}
	return db, err
}

// URLArgument returns the first argument in the usage line of cmd, such as URL, URL/DATABASE or
// URL|DIR. It returns "" if that argument cannot be a URL.
func URLArgument(cmd *cobra.Command) string {
	if words := strings.Fields(cmd.Use); len(words) > 1 && strings.Contains(words[1], "URL") {
		return words[1]
	}
	return ""
}

// LooksLikeURL reports whether text is a URL rather than a file name.
func LooksLikeURL(text string) bool {
	if strings.Contains(text, "://") {
		return true
	}
	_, err := ParseAddress(text, "http")
	return err == nil && !fileExists(text)
}

// checkURLArgument returns a usage error if the first argument is not the kind of URL that cmd
// takes.
func checkURLArgument(cmd *cobra.Command, args []string) (err error) {
	switch urlForm := URLArgument(cmd); {
	case urlForm == "" || len(args) == 0 || strings.Contains(urlForm, "|") && !LooksLikeURL(args[0]):
	case urlForm == "URL/DATABASE":
		_, err = ParseDatabaseURL(args[0])
	default:
		_, err = ParseAddress(args[0], "http")
	}
	return err
}

// normalizeURLArgument rewrites args[0] in place, so that commands have to handle only canonical
// URLs: the base URL of the server, or the API URL of a database. The first of these rules that
// applies decides:
//   - A path of several segments that names no database is kept, as the prefix of a proxy.
//   - A command that accepts a database gets the API URL of the database, if the URL names one.
//   - A path of one segment is kept if the API responds under it.
//   - A database name is an error if the command changes the server, that is, if its route is not
//     GET, or if it is marked with [RejectsDatabase].
//   - Otherwise any database name is dropped.
func normalizeURLArgument(cmd *cobra.Command, args []string) error {
	urlForm := URLArgument(cmd)
	if urlForm == "" || len(args) == 0 || strings.Contains(urlForm, "|") && !LooksLikeURL(args[0]) {
		return nil
	}
	a, err := ParseAddress(args[0], DefaultScheme(cmd))
	if err != nil {
		return err
	}
	switch route := cmd.Annotations[routeAnnotation]; {
	case a.Path != "" && a.Database == "":
		args[0] = a.Server + "/" + a.Path
	case strings.Contains(urlForm, "DATABASE") || strings.Contains(route, "{db}"):
		args[0] = a.Remote().BaseURL
	case a.Path != "" && ServesAPI(cmd, a.Server+"/"+a.Path):
		args[0] = a.Server + "/" + a.Path
	case a.Database != "" && (!strings.HasPrefix(route, http.MethodGet) || cmd.Annotations[noDatabaseAnnotation] != ""):
		// Reject the database name: the user could believe that "cluster remove URL/shop B" affects
		// only shop.
		return Usagef("this command is for the whole server, not for the database %q: use %s", a.Database, a.Server)
	default:
		args[0] = a.Server
	}
	return nil
}

const noDatabaseAnnotation = "no-database"

// RejectsDatabase makes a database in the URL a usage error, for a command whose result could be
// mistaken for the result of one database. It returns cmd.
func RejectsDatabase(cmd *cobra.Command) *cobra.Command {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[noDatabaseAnnotation] = "true"
	return cmd
}

// DefaultScheme returns the scheme for a URL that has none: https if the user gave credentials, and
// http otherwise.
func DefaultScheme(cmd *cobra.Command) string {
	if HTTPClient(cmd.Context()) != defaultClient {
		return "https"
	}
	return "http"
}

// ServesAPI reports whether the API responds under base, as it does behind a proxy that adds a path
// prefix.
func ServesAPI(cmd *cobra.Command, base string) bool {
	var build struct{ FullVersion string }
	return GetJSON(cmd.Context(), base+"/build/version", &build) == nil && build.FullVersion != ""
}

// DatabaseCommand returns a command whose first argument is URL/DATABASE. The function run receives
// the remaining arguments.
func DatabaseCommand(
	use, short string, args cobra.PositionalArgs, run func(cmd *cobra.Command, db Remote, args []string) error,
) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) error {
		db, err := ParseDatabaseURL(args[0])
		if err != nil {
			return err
		}
		return run(cmd, db, args[1:])
	}}
}

// ServerCommand is like [DatabaseCommand] for a first argument of URL or URL[/DATABASE]. If the
// user names no database, the Name of target is empty.
func ServerCommand(
	use, short string, args cobra.PositionalArgs, run func(cmd *cobra.Command, target Remote, args []string) error,
) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) (err error) {
		target := Remote{BaseURL: args[0]}
		if URLArgument(cmd) != "URL" {
			if target, err = ParseServerOrDatabase(args[0]); err != nil {
				return err
			}
		}
		return run(cmd, target, args[1:])
	}}
}

// IsLoopbackURL reports whether the host of a URL is localhost or a loopback address.
func IsLoopbackURL(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname()) // A host name yields the zero Addr, which is not a loopback address.
	return u.Hostname() == "localhost" || ip.IsLoopback()
}
