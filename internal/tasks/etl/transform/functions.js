// The functions of ETL scripts. wrap.go joins these lines to one, so each statement needs its semicolon, and a comment a line of its own.
// It defines $type, $marker, $targets and $adds before. The numbers below zero are those of emit.go.
const $targetOf = (name) => {
  if (typeof name !== 'string') throw new TypeError('loadTo() takes the name of the target first');
  return $targets.get(name) ?? $host('target', name);
};
const $own = (name) => Object.freeze((...args) => $host(name, ...args));
const getAttachments = $own('getAttachments'), hasAttachment = $own('hasAttachment'), loadAttachment = $own('loadAttachment');
const getCounters = $own('getCounters'), hasCounter = $own('hasCounter'), loadCounter = $own('loadCounter');
const getTimeSeries = $own('getTimeSeries'), hasTimeSeries = $own('hasTimeSeries'), loadTimeSeries = $own('loadTimeSeries');
const $typed = (name) => Object.freeze((value, size = 50) => ({ [$marker]: name, Value: value, Size: size }));
const varchar = $typed('varchar'), nvarchar = $typed('nvarchar');
class $Partitions { constructor(list) { this.list = list; } }
const $folder = (value) => (value instanceof Date ? value.toISOString().slice(0, 16).replace(/[T:]/g, '-') : value ?? null);
const noPartition = Object.freeze(() => new $Partitions([]));
const partitionBy = Object.freeze((...levels) => {
  if (levels.length === 1 && !Array.isArray(levels[0])) levels = [['_partition', levels[0]]];
  else if (levels.length === 1 && Array.isArray(levels[0][0])) levels = levels[0];
  if (levels.length === 0 || !levels.every((l) => Array.isArray(l) && l.length === 2 && typeof l[0] === 'string')) {
    throw new TypeError("partitionBy() takes one value, or pairs such as ['year', 2026]");
  }
  return new $Partitions(levels.map((l) => [l[0], $folder(l[1])]));
});
const $loaded = (row) => {
  const add = (name) => (...args) => { $host(name, row, ...args); return loaded; };
  const loaded = { addAttachment: add('addAttachment'), addCounter: add('addCounter'), addTimeSeries: add('addTimeSeries') };
  return loaded;
};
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
const $loader = (target) => Object.freeze($load ? (a, b, c) => $load(target, a, b, c) : (body) => $emit(target, body));
const loadTo = Object.freeze((name, a, b, c) => ($load ? $load($targetOf(name), a, b, c) : $emit($targetOf(name), a)));
