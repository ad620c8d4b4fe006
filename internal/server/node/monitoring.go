package node

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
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
	if !o.Config.Secured() && !o.Config.Playground.Enabled {
		o.Logger.Warn("metrics can be read without the monitoring token, because the server is not secured")
	}
	return tokens, nil
}

// startSNMP starts the SNMP agent if it is enabled.
//
// In two cases it only logs a failure. Earlier releases ignored RavenDB's SNMP settings, whose
// default port needs privileges, so a node must still start with them; they have no
// Monitoring.Snmp.Address. A node must also start on a full disk, so that data can be deleted.
func (n *Node) startSNMP(o Options, exporter *raven.Exporter) (err error) {
	if !o.Config.SNMP.Enabled {
		return nil
	}
	if o.Config.RunInMemory {
		o.FS = memfs.New(memfs.WithoutCrashTracking())
		if err := o.FS.MkdirAll(o.Config.DataDir); err != nil {
			return err
		}
	}
	n.snmp, err = exporter.StartAgent(raven.AgentOptions{FS: o.FS, Random: rand.Reader, Now: o.Now, Logger: o.Logger})
	switch {
	case err == nil:
		o.Logger.Info("started the SNMP agent", "address", n.snmp.Addr().String())
	case o.Config.Origin("Monitoring.Snmp.Address").Source == config.Default || errors.Is(err, vfs.ErrNoSpace):
		o.Logger.Error("failed to start the SNMP agent", "err", err)
	default:
		return fmt.Errorf("start the SNMP agent: %w", err)
	}
	return nil
}
