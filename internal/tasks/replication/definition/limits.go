package definition

// hubNameBytesMax is more than the name of any task has.
const hubNameBytesMax = 1024
