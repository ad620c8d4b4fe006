// The functions that index definitions can call, in addition to those that all scripts have (see
// prelude.js in package script). program.go puts this text before each definition.
//
// Global names that start with $ are internal. A function that attaches extra information to a
// value, such as a field name or a boost, returns a wrapper object whose property names start with
// $. annotations.go unwraps it.

// map and groupBy only record the functions of a definition in $maps and $groups. The code that
// map.go and reduce.go append to the definition takes them from there. map ignores the names before
// its last argument, because calls.go reads those from the text of the definition.
const map = (...args) => { $maps.push(args[args.length - 1]); };
const groupBy = (key) => ({ aggregate(reduce) { $groups.push({ key, reduce }); } });
const counters = { map };

// timeSeries.map is like map, but the function receives the timestamps of a segment as Dates.
const timeSeries = { map(...args) {
  const f = args[args.length - 1];
  map((segment) => f({ ...segment, Entries: (segment.Entries ?? []).map((e) => ({ ...e, Timestamp: new Date(e.Timestamp) })) }));
} };
const $maps = [], $groups = [];

const createField = (name, value, options) => name == null || value === undefined ? undefined : ({ $name: name, $value: value, $options: options });
// createSpatialField takes a latitude and a longitude, or one shape in well-known text (WKT).
const createSpatialField = (...at) => at.some((x) => x === null || x === undefined) ? undefined : ({ $spatial: at.length > 1 ? at.map(Number) : at[0] });
const boost = (value, factor) => value === undefined ? undefined : ({ $value: value, $boost: factor });

const counterNamesFor = (doc) => doc == null ? [] : getMetadata(doc)['@counters'] ?? [];
const timeSeriesNamesFor = (doc) => doc == null ? [] : getMetadata(doc)['@timeseries'] ?? [];
const attachmentsFor = (doc) => doc == null ? [] : getMetadata(doc)['@attachments'] ?? [];

// $open returns a copy of `a`, the metadata of an attachment of doc, with methods that read the
// content of the attachment.
const $open = (doc, a) => ({
  ...a,
  getContentAsString() { return attachmentContent(doc, a.Name); },
  getContentAsStream() { return $host('attachmentStream', id(doc), a.Name); },
});
const loadAttachments = (doc) => attachmentsFor(doc).map((a) => $open(doc, a));
const loadAttachment = (doc, name) => {
  const found = attachmentsFor(doc).find((a) => a.Name.toLowerCase() === `${name}`.toLowerCase());
  return found && $open(doc, found);
};
