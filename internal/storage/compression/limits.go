package compression

// Limits of the service.
const (
	// dictionariesPerNameMax limits the registered dictionaries of one name. Old ones stay
	// registered while values need them. At the limit, the name keeps its current dictionary until
	// an old one becomes unused.
	dictionariesPerNameMax = 8
	// dictionariesMax limits the total number of dictionaries, because each training rewrites all
	// of them in both files of copies.
	dictionariesMax = 1024
	// compactDictionariesMax is the total number of dictionaries at which no more compact ones are
	// trained. It leaves room for those that a user asks for, and all their decoders can be cached:
	// each takes 18 KiB, and 50 KiB once it has encoded.
	compactDictionariesMax = 512

	// namesMax limits the number of monitored names. Values of further names are compressed, but no
	// dictionaries are trained for them.
	namesMax = 4096
	// collectorsMax limits the collectors, which are the names that collect samples at the same
	// time. Each uses up to 1 MiB.
	collectorsMax = 16
	// collectorIdleValues is how long a collector may go without samples, counted in values written
	// under other names, before it may be stopped in favor of another name.
	collectorIdleValues = 1 << 16
	// samplesMax is the capacity of one reservoir.
	samplesMax = 512
	// decodersCachedMax limits the cached decoders, each of which takes about 0.14 MiB.
	decodersCachedMax = 64
	// encodersMax limits both the encoders of one session and the idle encoders of the service.
	// Each takes about 0.9 MiB.
	encodersMax = 8

	// averageWindowValues is the window of the moving average of the compression ratio, as a number
	// of values.
	averageWindowValues = 256
	// monitorValuesMin is the number of values that a dictionary must compress before its ratio is
	// evaluated.
	monitorValuesMin = 2 * averageWindowValues
	// acceptPercentMax is the threshold for accepting a new dictionary: it must compress the
	// held-out samples to at most this percentage of the size that the current dictionary achieves.
	// With so few samples a smaller gain may be noise, and each dictionary costs 32 KiB in the
	// registry and in each of the two files of copies.
	acceptPercentMax = 95
	// After a training that produces no dictionary, a name does not collect samples until
	// backoffFactor times Options.TrainAfterValues more values have been written. The wait doubles
	// with each further training that brings no gain, at most backoffDoublingsMax times.
	backoffFactor       = 4
	backoffDoublingsMax = 10
)
