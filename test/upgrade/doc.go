// Package upgrade tests that nodes of this build and of older builds work together.
//
// "make upgrade" builds older commits from the git history (old_unix_test.go), and takes three real
// processes through upgrades and rollbacks (upgrade_unix_test.go) while clients write
// (load_unix_test.go). The nodes' logs are kept in bin/upgrade.
package upgrade
