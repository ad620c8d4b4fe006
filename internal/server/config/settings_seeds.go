package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// seedsMax limits Cluster.Seeds, because a waiting node connects to each seed twice a second.
const seedsMax = 64

func seedSettings() []Setting {
	return []Setting{
		{
			Key: "Cluster.Seeds", IfMisconfigured: Loud, Type: Endpoints,
			Doc: "The https URLs of the nodes that [form a secured cluster](../operate/kubernetes.md#how-the-cluster-forms), " +
				"separated by `;`, in the same order on all nodes. Needs `Cluster.SecretFile`.",
			store: func(c *Config, v value) {
				for _, e := range v.endpoints {
					c.Cluster.Seeds = append(c.Cluster.Seeds, unicode15.ToLower(e.String()))
				}
			},
		},
		{
			Key: "Cluster.SecretFile", IfMisconfigured: Loud, Type: Text,
			Doc: "File with the secret that admits a node to the cluster of `Cluster.Seeds`: 32 random bytes or more, " +
				"read at startup. `rookery cluster secret FILE` creates it.",
			store: func(c *Config, v value) { c.Cluster.SecretFile = v.text },
		},
		{
			Key: "Security.AllowGroupAccess", IfMisconfigured: Local, Type: Bool, Default: "false",
			Doc:   "Accept key files that their group can access, as on a Kubernetes volume with `fsGroup`.",
			store: func(c *Config, v value) { c.Security.AllowGroupAccess = v.flag },
		},
	}
}

// completeSeeds validates Cluster.Seeds and Cluster.SecretFile. It must run before
// completeCertificates, because seeds imply Security.TLSRequired.
func (c *Config) completeSeeds() error {
	const key = "Cluster.Seeds"
	seeds := c.Cluster.Seeds
	switch {
	case c.rawValue(key) == "" && c.Cluster.SecretFile != "":
		return c.refusedError("Cluster.SecretFile", "it needs the URLs of the nodes: set Cluster.Seeds")
	case c.rawValue(key) == "":
		return nil
	case len(seeds) == 0 || len(seeds) > seedsMax:
		return c.invalidError(key, fmt.Sprintf("1 to %d URLs, separated by ;", seedsMax))
	case c.Cluster.SecretFile == "":
		return c.refusedError(key, "it needs Cluster.SecretFile: create that file with 'rookery cluster secret FILE'")
	case c.Cluster.JoinURL != "":
		return c.refusedError(key, "Cluster.Join is set too: remove one of the two")
	}
	for i, url := range seeds {
		if !strings.HasPrefix(url, "https:") || strings.HasSuffix(url, ":0") {
			return c.invalidError(key, "https URLs such as https://db1:8080, separated by ;")
		}
		if slices.Contains(seeds[:i], url) {
			return c.refusedError(key, "it lists "+url+" twice")
		}
	}
	c.Security.TLSRequired = true
	return nil
}
