package cloudevent

// attributesBytesMax bounds the attributes of an event together. Those of AMQP have to fit into one frame of 128 KiB, or the broker ends the connection.
const attributesBytesMax = 32 << 10
