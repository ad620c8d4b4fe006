package replication_test

import "testing"

func TestStrict_SendsButRefusesChangesUntilSwitchedBack(t *testing.T) {
	t.Parallel()
	strict, other := startPlain(t), startPlain(t)
	strict.run("settings", "set", strict.shopURL, "Consistency.Mode", "Strict")
	strict.put("1", "outgoing")
	other.put("1", "incoming")
	strict.run("replication", "add", strict.shopURL, other.shopURL)
	other.run("replication", "add", other.shopURL, strict.shopURL, "--wait=0s")
	other.awaitValue("1", "outgoing")
	other.awaitStatus("is strict, and takes no changes from other clusters")
	strict.wantAbsent("incoming")

	strict.run("settings", "set", strict.shopURL, "Consistency.Mode", "Available")
	strict.awaitValue("1", "incoming")
}
