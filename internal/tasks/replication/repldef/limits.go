package repldef

// hubNameBytesMax exceeds the length of any task name.
const hubNameBytesMax = 1024
