package histories

// CheckBank checks a history of transfers between accounts, which start at 0 and may be overdrawn.
// A transfer has the old balances in Reads and the new ones in Writes. An operation without Writes
// reads all accounts at once, and their sum must be 0. The final balances must include each
// acknowledged transfer exactly once.
func CheckBank(history []Op) []Anomaly {
	return checkGroups(history, func(ops []Op, found findings) {
		low, high := balanceBounds(ops)
		for _, op := range ops {
			if len(op.Writes) > 0 {
				continue
			}
			total := 0
			for _, account := range sortedKeys(op.Reads) {
				balance := op.Reads[account]
				total += balance
				if op.Final && (balance < low[account] || balance > high[account]) {
					found.add("wrong balance", "%s is %d on node %s, but its transfers allow only %d to %d", account, balance,
						op.Node, low[account], high[account])
				}
			}
			if total != 0 {
				found.add("wrong total", "off by %d: %v", total, op)
			}
		}
	})
}

// balanceBounds returns the range of valid final balances for each account. The range is a single
// value unless the outcome of a transfer is unknown.
func balanceBounds(ops []Op) (low, high map[string]int) {
	low, high = map[string]int{}, map[string]int{}
	for _, op := range ops {
		for account, balance := range op.Writes {
			change := balance - op.Reads[account]
			if op.Outcome == OK || op.Outcome == Unknown && change < 0 {
				low[account] += change
			}
			if op.Outcome == OK || op.Outcome == Unknown && change > 0 {
				high[account] += change
			}
		}
	}
	return low, high
}
