package launch

import (
	"errors"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/config"
)

// foreignFlags lists flags that users know from other servers, with a hint at the Rookery
// equivalent. Flags that share a hint are separated by spaces, and are in lower case without dashes
// or underscores.
var foreignFlags = []struct{ names, hint string }{
	{"p port httpport", "the port is part of the address, as in --ServerUrl=http://127.0.0.1:9090"},
	{
		"host hostname bind bindip listen addr address httpaddr listenaddr ip url urls",
		"set the address with --ServerUrl=http://127.0.0.1:8080; to let other machines connect, use --secure --ServerUrl=https://0.0.0.0:8080",
	},
	{"d data dir datadir datapath datadirectory dbpath path store", "set the data directory with --DataDir=DIR"},
	{"memory inmemory", "to keep all data in memory, use --RunInMemory=true"},
	{"f config configfile conf settings", "name the settings file with --config-path FILE"},
	{"tls ssl https auth password user username", "--secure turns on TLS and authentication, with certificates and API keys"},
	{"loglevel log verbose debug quiet", "set the log level with --Logs.Mode=None, Operations or Information"},
	{"database db", "a server has many databases: start it, and then run 'rookery database create URL/DATABASE'"},
}

// ExplainSettingError replaces an error about a flag that only other servers have, such as --port
// or -p, with a usage error that names the Rookery equivalent. It returns other errors unchanged.
func ExplainSettingError(err error) error {
	var flag string
	if unknown, ok := errors.AsType[*config.UnknownSettingError](err); ok && unknown.Origin.Source == config.CommandLine {
		flag = "--" + unknown.Key
	} else if argErr, ok := errors.AsType[*config.ArgumentError](err); ok && len(argErr.Arg) == len("-p") {
		flag = argErr.Arg
	}
	name := strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(flag))
	for _, f := range foreignFlags {
		if strings.HasPrefix(flag, "-") && slices.Contains(strings.Fields(f.names), name) {
			return cli.Usagef("unknown setting %q (command line): %s", strings.TrimLeft(flag, "-"), f.hint)
		}
	}
	return err
}
