// The functions that ETL scripts can call; docs/reference/etl.md describes them. Names that start
// with $ are internal.
//
// wrap.go joins the lines of this file into one, and drops the lines that start with //. Each
// statement therefore needs its semicolon, and each comment needs a line of its own, unindented.
//
// wrap.go defines these constants before this text:
//
//   - $type is the task's EtlType, such as 'Olap' or 'Queue'.
//   - $marker is the property name that identifies a marker object, which represents something that
//     JSON cannot express (see markers.go).
//   - $targets maps the name of each target that is known at compile time to its number. A target
//     is where loadTo sends a row, such as a collection, a table or a topic.
//   - $adds is true if the script mentions addAttachment, addCounter or addTimeSeries.
//
// $host calls a function in host.go, and $emit(number, value) calls Emit in emit.go. If number
// identifies a target, value is a new row. A negative number sets a property of the previous row:
// -1 its partitions, -2 its routing key, and -3 its message attributes.

// $targetOf returns the number of the target with this name. The host assigns a number to a name
// that the script computed at run time.
const $targetOf = (name) => {
  if (typeof name !== 'string') throw new TypeError('loadTo() takes the name of the target first');
  return $targets.get(name) ?? $host('target', name);
};
// $own returns a function that calls the host function with this name. These functions take no
// document ID: they read the extensions of the document that is being transformed.
const $own = (name) => Object.freeze((...args) => $host(name, ...args));
const getAttachments = $own('getAttachments'), hasAttachment = $own('hasAttachment'), loadAttachment = $own('loadAttachment');
const getCounters = $own('getCounters'), hasCounter = $own('hasCounter'), loadCounter = $own('loadCounter');
const getTimeSeries = $own('getTimeSeries'), hasTimeSeries = $own('hasTimeSeries'), loadTimeSeries = $own('loadTimeSeries');
// $typed returns a function that wraps a value in a marker object with an SQL column type and size.
const $typed = (name) => Object.freeze((value, size = 50) => ({ [$marker]: name, Value: value, Size: size }));
const varchar = $typed('varchar'), nvarchar = $typed('nvarchar');
// $Partitions is the result of partitionBy and noPartition. Its list holds a [name, value] pair for
// each level of folders. $folder prepares the value for a folder name: a Date becomes a string such
// as 2026-01-31-12-00, and undefined becomes null.
class $Partitions { constructor(list) { this.list = list; } }
const $folder = (value) => (value instanceof Date ? value.toISOString().slice(0, 16).replace(/[T:]/g, '-') : value ?? null);
const noPartition = Object.freeze(() => new $Partitions([]));
// partitionBy takes a single value, which gets the name _partition, or [name, value] pairs, either
// as separate arguments or in one array.
const partitionBy = Object.freeze((...levels) => {
  if (levels.length === 1 && !Array.isArray(levels[0])) levels = [['_partition', levels[0]]];
  else if (levels.length === 1 && Array.isArray(levels[0][0])) levels = levels[0];
  if (levels.length === 0 || !levels.every((l) => Array.isArray(l) && l.length === 2 && typeof l[0] === 'string')) {
    throw new TypeError("partitionBy() takes one value, or pairs such as ['year', 2026]");
  }
  return new $Partitions(levels.map((l) => [l[0], $folder(l[1])]));
});
// $loaded returns the result of loadTo: an object whose chainable methods add extensions to the row
// with the index `row`.
const $loaded = (row) => {
  const add = (name) => (...args) => { $host(name, row, ...args); return loaded; };
  const loaded = { addAttachment: add('addAttachment'), addCounter: add('addCounter'), addTimeSeries: add('addTimeSeries') };
  return loaded;
};
// $load implements loadTo. Its arguments after the number of the target depend on the task:
//
//   - Olap: the partitions, which are optional, and then the row.
//   - Queue: the message body, and then the routing key and the attributes, which are both
//     optional.
//   - Any other type, if $adds is true: the row. The result is the object from $loaded.
//
// Otherwise $load is null, and loadTo calls $emit directly.
const $load = $type === 'Olap' ? (target, first, second) => {
  if (first instanceof $Partitions) {
    $emit(target, second);
    if (first.list.length > 0) $emit(-1, first.list);
  } else if (second === undefined) $emit(target, first);
  else throw new TypeError('loadTo() takes partitionBy() or noPartition() before the row');
} : $type === 'Queue' ? (target, body, first, second) => {
  $emit(target, body);
  if (typeof first === 'string') $emit(-2, first); else second ??= first;
  if (second !== undefined && second !== null) $emit(-3, second);
} : $adds ? (target, body) => { $emit(target, body); return $loaded($host('lastRow')); } : null;
// $loader returns loadTo for a fixed target. wrap.go defines functions such as loadToOrders with
// it.
const $loader = (target) => Object.freeze($load ? (a, b, c) => $load(target, a, b, c) : (body) => $emit(target, body));
const loadTo = Object.freeze((name, a, b, c) => ($load ? $load($targetOf(name), a, b, c) : $emit($targetOf(name), a)));
