package node

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/server/export"
)

// openMonitoringTokens reads Monitoring.TokenFile. It returns nil if the setting is empty.
func openMonitoringTokens(o Options) (*export.TokenFile, error) {
	name := o.Config.Export.TokenFile
	if name == "" {
		return nil, nil
	}
	tokens, err := export.OpenTokenFile(os.DirFS(filepath.Dir(name)), filepath.Base(name), o.Now, o.Logger)
	if err != nil {
		return nil, fmt.Errorf("read Monitoring.TokenFile=%s: %w", name, err)
	}
	if !o.Config.Secured() {
		o.Logger.Warn("metrics can be read without the monitoring token, because the server is not secured")
	}
	return tokens, nil
}
