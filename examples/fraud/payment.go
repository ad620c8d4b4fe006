package fraud

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"time"
)

// Payment is a document in the collection Payments.
type Payment struct {
	Customer string
	Amount   float64
	Country  string
	Home     string // the customer's home country
	At       time.Time

	Stolen bool `json:"-"` // whether the payment is fraudulent; for tests only, and not stored in the database
}

// countries lists where payments are made. The first four are home countries.
var countries = []string{"DE", "FR", "PL", "IT", "US", "BR", "TH"}

// Payments generates n payments, one second apart. Each customer has a home country and a usual
// amount between 5 and 100, and pays 0.5 to 1.5 times that amount. About one payment in a thousand
// is fraudulent: it is 8 to 28 times the usual amount, and made outside of the home countries.
func Payments(seed uint64, n, customers int) iter.Seq[Payment] {
	return func(yield func(Payment) bool) {
		random := rand.New(rand.NewPCG(seed, 1))
		start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		for i := range n {
			customer := random.IntN(customers)
			habit := rand.New(rand.NewPCG(seed, uint64(customer)+2)) // same seed for every payment of this customer
			usual, home := 5+habit.Float64()*95, countries[habit.IntN(4)]
			p := Payment{
				Customer: fmt.Sprintf("customers/%d", customer), Country: home, Home: home, At: start.Add(time.Duration(i) * time.Second),
				Amount: roundToCents(usual * (0.5 + random.Float64())),
			}
			switch {
			case random.IntN(1000) == 0:
				p.Stolen, p.Amount, p.Country = true, roundToCents(usual*(8+random.Float64()*20)), countries[4+random.IntN(3)]
			case random.IntN(50) == 0:
				p.Country = countries[random.IntN(len(countries))] // the customer is traveling
			}
			if !yield(p) {
				return
			}
		}
	}
}

func roundToCents(amount float64) float64 { return math.Round(amount*100) / 100 }
