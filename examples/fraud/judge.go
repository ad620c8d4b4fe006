package fraud

import "fmt"

const (
	// countMin is the number of payments that a profile needs before it is meaningful.
	countMin = 20
	// An amount is usual if it is at most this many standard deviations above the customer's mean.
	// The stricter deviationsAbroad applies to a payment abroad if less than a fifth of the
	// customer's payments were abroad; deviationsAtHome applies to all other payments.
	deviationsAtHome, deviationsAbroad = 8, 4
)

// Judge returns the reason why a payment should be reviewed before it is made, or "" if the payment
// fits the customer's profile.
func Judge(p *Profile, next Payment) (reason string) {
	if p == nil || p.Count < countMin {
		return ""
	}
	deviations := float64(deviationsAtHome)
	if next.Country != next.Home && p.Abroad*5 < p.Count {
		deviations = deviationsAbroad
	}
	if next.Amount <= p.Mean()+deviations*p.StdDev() {
		return ""
	}
	return fmt.Sprintf("%.2f in %s, and %s usually pays %.2f, of %d times %d abroad", next.Amount, next.Country,
		p.Customer, p.Mean(), p.Count, p.Abroad)
}
