package cloudevent

// attributesBytesMax limits the total size of an event's attributes. In AMQP they must fit in one
// frame of 128 KiB, or the broker closes the connection.
const attributesBytesMax = 32 << 10
