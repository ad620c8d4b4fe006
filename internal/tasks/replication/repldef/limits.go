package repldef

// hubNameBytesMax limits the hub name in a sink's definition. It exceeds the length of any task
// name, so it rejects no hub that can exist.
const hubNameBytesMax = 1024
