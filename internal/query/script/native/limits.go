package native

const (
	// sourceBytesMax limits the memory of a Program, which is about bytesPerToken for each token.
	sourceBytesMax = 32 << 10
	bytesPerToken  = 128
	// workMax limits the steps of a run times the tokens of its program, because a run cannot be interrupted. It
	// amounts to some tens of milliseconds.
	workMax = 2 << 20
	// textBytesPerStep is the length of text whose comparison counts as one step.
	textBytesPerStep = 256
	// unreservedBytesMax is the memory that a run may use without Options.Reserve, and that a Machine retains.
	unreservedBytesMax = 128 << 10
	// argumentsMax limits the arguments of a call, so that they fit on the stack.
	argumentsMax = 8
	// printDepthMax limits the nesting of a result, which may be circular.
	printDepthMax = 16
	// exactDigitsMax is the length up to which the text of a number has no more digits than a float64.
	exactDigitsMax = 15
)
