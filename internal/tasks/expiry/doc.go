// Package expiry does to documents what their metadata asks for at a time: it deletes those whose @expires has passed, and touches those whose @refresh has.
//
// Start at Apply (pass.go), which does all that is due on one schedule at one moment; package job calls it as often as the configuration says. The
// documents stand by their times in the store (docstore.Due), whether anybody follows these or not. Deletes and touches lose to a concurrent write by a user (docstore.Origin). They run in the command
// database.MeetSchedule, in bounded parts, so that other writes go on in between.
package expiry
