package config_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

func TestParse_AlertHolds(t *testing.T) {
	c, warnings, err := config.Parse([]string{"--monitoring.alerts.nodedown.holdinsec=60"},
		[]string{"RAVEN_Monitoring_Alerts_NodeDown_HoldInSec=1", "RAVEN_Monitoring_Alerts_DiskLow_HoldInSec=2"}, nil)
	if got := c.Alerts.Holds; err != nil || len(warnings) > 0 || got[alert.NodeDown] != time.Minute || got[alert.DiskLow] != 2*time.Second {
		t.Errorf("got the holds %v, warnings %v and error %v", got, warnings, err)
	}
	for arg, want := range map[string]string{
		"--Monitoring.Alerts.NodeDwn.HoldInSec=1":   "Monitoring.Alerts.NodeDown.HoldInSec",
		"--Monitoring.Alerts.NAME.HoldInSec=1":      "NAME",
		"--Monitoring.Alerts.NodeDown.HoldInSec=-1": "31536000",
	} {
		if _, _, err := config.Parse([]string{arg}, nil, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want one with %q", arg, err, want)
		}
	}
}

// Earlier releases accepted any value for these keys.
func TestForDatabase_WarnsAboutAnInvalidHintThreshold(t *testing.T) {
	settings := map[string]string{"PerformanceHints.MaxNumberOfResults": "many"}
	c, err := config.ParseSettings(settings)
	if err == nil {
		c, err = c.ForDatabase(settings)
	}
	if warnings := config.IgnoredSettingWarnings(settings); err != nil || c.Alerts.ResultsMax != 2048 || len(warnings) != 1 {
		t.Errorf("got the threshold %d, warnings %v and error %v", c.Alerts.ResultsMax, warnings, err)
	}
}
