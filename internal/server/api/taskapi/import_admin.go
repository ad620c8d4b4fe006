package taskapi

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/dbsettings"
)

// importAdmin is the transfer.Admin of an import. Changing settings and constraints needs the same
// permission as an import.
type importAdmin struct {
	server   *server.Server
	database string
}

func (a importAdmin) CheckSetting(key, value string) error {
	setting := map[string]string{key: value}
	if warnings := config.IgnoredSettingWarnings(setting); len(warnings) > 0 {
		return errors.New(warnings[0])
	}
	_, err := a.server.Config().ForDatabase(setting)
	return err
}

func (a importAdmin) MergeSettings(ctx context.Context, changes map[string]string) error {
	return a.server.DatabaseSettings().Merge(ctx, dbsettings.Request{Database: a.database}, changes)
}

func (a importAdmin) DeclareUnique(ctx context.Context, d state.UniqueDefinition) error {
	constraints, err := a.server.Constraints(ctx, a.database)
	if err != nil {
		return err
	}
	return constraints.Declare(ctx, d)
}
