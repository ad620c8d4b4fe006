package database

// Traits is a set of properties that tell the committer how to treat a Command. Each trait grants
// an exemption, so a sequence of commands has only the traits that all of them share.
type Traits uint8

// Ordinary is the empty set, which describes a client's write.
const Ordinary Traits = 0

const (
	// Local marks a command that needs no place in the log of a strict database, because its changes
	// are not replicated, or because it stores what the log or another replica has delivered. All
	// other commands are called ordered.
	Local Traits = 1 << iota
	// Housekeeping marks internal work, which recordings omit.
	Housekeeping
	// FreesSpace marks a command that only deletes data. It may use the space that is reserved for
	// deletes on a full disk.
	FreesSpace
	// SkipsWriteGuard exempts a command from Options.WriteGuard. It is for commands that acknowledge
	// nothing to a client, and that a database needs to open and to serve reads.
	SkipsWriteGuard
	// Committed marks a command that stores what the log or another replica has already committed. It
	// is exempt from the memory limits of a transaction, because a refusal would stop the replica.
	Committed
)

// Bookkeeping holds the traits of a command that changes only the replica's private state, such as
// the position of a task.
const Bookkeeping = Local | Housekeeping | SkipsWriteGuard

// Has reports whether t includes all of the given traits.
func (t Traits) Has(traits Traits) bool { return t&traits == traits }

// sharedTraits returns the traits that all commands have, or Ordinary if there are no commands.
func sharedTraits(commands []Command) Traits {
	if len(commands) == 0 {
		return Ordinary
	}
	shared := ^Ordinary
	for _, cmd := range commands {
		shared &= cmd.Traits()
		if shared == Ordinary {
			break
		}
	}
	return shared
}
