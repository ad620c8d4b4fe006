package taskapi

import (
	"bytes"
	"encoding/json"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/dbsettings"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

// consistencyFile is the definition file with the state.GuaranteeSettings of a database. A setting
// that the file omits keeps its value.
type consistencyFile struct {
	Mode              string `json:",omitempty"`
	WriteConcern      string `json:",omitempty"`
	WriteTimeoutInSec *int   `json:",omitempty"`
}

func newConsistencyFile(settings map[string]string) consistencyFile {
	guarantees := state.Guarantees(settings)
	file := consistencyFile{Mode: guarantees[state.ConsistencyModeSetting], WriteConcern: guarantees[state.WriteConcernSetting]}
	if seconds, err := strconv.Atoi(guarantees[state.WriteTimeoutSetting]); err == nil {
		file.WriteTimeoutInSec = &seconds
	}
	return file
}

// parseConsistencyFile returns the settings that a consistencyFile names.
func parseConsistencyFile(text []byte) (map[string]string, error) {
	var file consistencyFile
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(&file) != nil || file == (consistencyFile{}) {
		return nil, fault.Errorf(fault.Invalid, "it needs at least one of these properties, and no others: "+
			"Mode (a string), WriteConcern (a string) and WriteTimeoutInSec (an integer)")
	}
	settings := map[string]string{state.ConsistencyModeSetting: file.Mode, state.WriteConcernSetting: file.WriteConcern}
	if file.WriteTimeoutInSec != nil {
		settings[state.WriteTimeoutSetting] = strconv.Itoa(*file.WriteTimeoutInSec)
	}
	return state.Guarantees(settings), nil
}

func (d deployment) normalizeConsistency(text []byte) ([]byte, error) {
	changes, err := parseConsistencyFile(text)
	if err != nil {
		return nil, err
	}
	if _, err := d.server.Config().ForDatabase(changes); err != nil {
		return nil, err
	}
	return state.MustMarshal(newConsistencyFile(d.record.SettingsWith(changes))), nil
}

func (d deployment) prepareConsistency(c *deploy.Change) error {
	changes, _ := parseConsistencyFile(c.Text()) // Normalize has already parsed this text.
	if changes[state.ConsistencyModeSetting] == state.AvailableMode && len(d.record.UniqueConstraints) > 0 {
		return fault.Errorf(fault.Invalid, "the database has unique constraints, which need the mode Strict: remove them first")
	}
	if d.isForced() {
		return nil
	}
	return d.server.DatabaseSettings().CheckSwitch(d.r.HTTP.Context(), d.record, d.record.SettingsWith(changes))
}

func (d deployment) applyConsistency(c *deploy.Change) error {
	changes, _ := parseConsistencyFile(c.Text()) // Normalize has already parsed this text.
	req := dbsettings.Request{Database: d.record.Name, Force: d.isForced()}
	return d.server.DatabaseSettings().Merge(d.r.HTTP.Context(), req, changes)
}

func (d deployment) isForced() bool {
	force, _ := d.r.BoolParam("force") // postDefinitions has checked the parameter.
	return force
}

// plannedMode returns the consistency mode that a plan sets, or "" if it sets none.
func plannedMode(plan []*deploy.Change) string {
	for _, c := range plan {
		if c.Kind == "Setting" && c.Name == dbdef.ConsistencyFile {
			changes, _ := parseConsistencyFile(c.Text()) // An invalid file is refused, and sets nothing.
			return changes[state.ConsistencyModeSetting]
		}
	}
	return ""
}
