package metrics

// AlertHoldSeconds lets a replay of a saved history use the holds that the node had.
const AlertHoldSeconds Name = "alert_hold_seconds"

var diagnosisDefinitions = []Definition{
	{
		Name: AlertHoldSeconds, Type: Gauge, Labels: []string{"alert"}, Internal: true,
		Help: "The hold of an alert, if the settings change it.",
	},
}
