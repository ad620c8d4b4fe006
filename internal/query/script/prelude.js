// The prelude prepares a runtime for scripts. It runs once, before any script, and does three
// things:
//
//   - It guards the built-ins that could run for a long time without a check of the step and time
//     limits.
//   - It defines the functions that Rookery offers to scripts, such as id, load and put.
//   - It freezes every object in which one run could leave state behind for the next.
//
// The parameters whose names start with "native" are Go functions (see runtime.natives in host.go).
// They are not global, so scripts reach them only through what the prelude defines. The last three
// parameters are limits from limits.go, where textEasyMax is called textUncheckedMax. The prelude
// returns nativeVisit, which runtime.prepare keeps for printing values as JSON.
(function (nativeID, nativeHost, nativeOutput, nativeNow, nativeRandom, nativeRaw, nativeClass, nativeVisit, nativeEmit, nativeHasHost, nativeReferences, nativeFormat, nativeSubtractDates, nativeIsDotNet, elementsMax, textWorkMax, textEasyMax) {
  'use strict';
  const { apply, construct, ownKeys, getPrototypeOf, defineProperty, getOwnPropertyDescriptor } = Reflect;
  const { freeze, create } = Object;
  const isArray = Array.isArray;

  // own defines a property with the attributes that built-ins have: writable, configurable, and not
  // enumerable.
  //
  // Functions are often written below as { name() {} }.name. Method syntax gives a function the
  // right name and makes it unusable as a constructor, as built-in methods are.
  const own = (object, name, value) =>
    defineProperty(object, name, { __proto__: null, value, writable: true, configurable: true, enumerable: false });

  // ---- Built-ins that scripts do not get ----
  for (const name of ['Atomics', 'SharedArrayBuffer', 'WeakRef', 'FinalizationRegistry', 'eval']) delete globalThis[name];
  delete Object.prototype.__proto__; // A document may have an ordinary field named __proto__.
  for (const name of ['__defineGetter__', '__defineSetter__', '__lookupGetter__', '__lookupSetter__']) delete Object.prototype[name];

  // ---- Guards ----
  // Array built-ins skip the holes of a sparse array without calling a function, so they use no
  // steps. A short script could keep them busy for hours with a huge, empty array. The guards
  // therefore reject arrays that are longer than elementsMax.
  const refuse = (n) => { throw new RangeError(`an array of ${n} elements is over the limit of ${elementsMax}`); };
  // checkLength throws if object is an array or array-like object with more than elementsMax
  // elements. The built-in reads the length again after the check, so checkLength also rejects
  // objects that could report a different length the second time: a Proxy, and any object other
  // than an array or a typed array whose length is not its own data property with a number.
  const checkLength = (object) => {
    if (object === null || typeof object !== 'object' && typeof object !== 'function') return;
    const kind = nativeClass(object);
    if (kind === 'proxy') throw new TypeError('built-ins over arrays take no Proxy here');
    if (kind !== 'array' && 'length' in object) {
      const d = getOwnPropertyDescriptor(object, 'length');
      if (kind !== 'typed array' && (d === undefined || typeof d.value !== 'number')) {
        throw new TypeError('built-ins over arrays take no length here but a number of the object itself');
      }
    }
    const n = object.length;
    if (n > elementsMax) refuse(n);
  };
  // guard replaces the named methods of proto with wrappers that call check(this, args) first.
  // check may throw, or modify args. Methods that the engine lacks are skipped.
  const guard = (proto, names, check) => {
    for (const name of names) {
      const f = proto[name];
      if (typeof f !== 'function') continue;
      own(proto, name, { [name](...args) { check(this, args); return apply(f, this, args); } }[name]);
    }
  };
  guard(Array.prototype, ['join', 'toString', 'toLocaleString', 'indexOf', 'lastIndexOf', 'includes', 'fill', 'reverse',
    'copyWithin', 'slice', 'splice', 'sort', 'shift', 'unshift', 'toReversed', 'toSorted', 'with', 'toSpliced',
    'forEach', 'map', 'filter', 'every', 'some', 'reduce', 'reduceRight', 'find', 'findIndex', 'findLast', 'findLastIndex'],
  checkLength);
  guard(Array.prototype, ['concat'], (array, args) => { checkLength(array); for (const a of args) checkLength(a); });
  guard(getPrototypeOf(Int8Array.prototype), ['sort', 'toSorted', 'join', 'toString', 'toLocaleString', 'indexOf', 'lastIndexOf',
    'includes', 'fill', 'reverse', 'map', 'filter', 'slice', 'set'], checkLength);
  guard(Array, ['from'], (_, args) => checkLength(args[0]));
  guard(Reflect, ['apply', 'construct'], (_, args) => { checkLength(args[1]); checkLength(args[2]); });
  guard(Function.prototype, ['apply'], (_, args) => checkLength(args[1]));
  // JSON.stringify calls no function while it writes plain values, so the limits would never be
  // checked. The wrapper therefore always passes a replacer function. By default that is
  // nativeVisit, which changes nothing but checks the time limit.
  const { stringify } = JSON;
  own(JSON, 'stringify', { stringify(value, replacer, indent) {
    if (typeof replacer === 'function') return stringify(value, replacer, indent);
    if (!isArray(replacer)) return stringify(value, nativeVisit, indent);
    const keep = new Set(replacer.map(String));
    return stringify(value, function (key, item) { return key === '' || isArray(this) || keep.has(key) ? item : undefined; }, indent);
  } }.stringify);
  // String.raw, flat and flatMap are reimplemented in JavaScript, so that their loops count as
  // steps.
  own(String, 'raw', { raw(site, ...values) {
    const parts = site.raw;
    let out = '';
    for (let i = 0, n = Number(parts.length); i < n; i++) out += `${parts[i]}${i + 1 < n && i < values.length ? values[i] : ''}`;
    return out;
  } }.raw);
  own(Array.prototype, 'flat', { flat(depth = 1) {
    const out = [];
    const walk = (array, left) => {
      checkLength(array);
      for (let i = 0; i < array.length; i++) {
        if (!(i in array)) continue;
        const item = array[i];
        if (left > 0 && isArray(item)) walk(item, left - 1); else out[out.length] = item;
      }
    };
    walk(this, depth);
    return out;
  } }.flat);
  own(Array.prototype, 'flatMap', { flatMap(f, receiver) {
    return this.map((item, i) => apply(f, receiver, [item, i, this])).flat();
  } }.flatMap);

  // The engine searches a string naively, so the work is the product of the two lengths. checkText
  // throws if searching `text` for `what` would exceed textWorkMax. The search is always allowed if
  // either string is no longer than textEasyMax.
  const checkText = (text, what) => {
    if (text.length > textEasyMax && what.length > textEasyMax && text.length * what.length > textWorkMax) {
      throw new RangeError(`searching ${what.length} characters in ${text.length} is over the limit of ${textWorkMax} comparisons`);
    }
  };
  // isPattern reports whether `what` is an unmodified regular expression: it has the standard
  // prototype, and no own property other than lastIndex.
  const isPattern = (what) => nativeClass(what) === 'regexp' && getPrototypeOf(what) === RegExp.prototype && ownKeys(what).length === 1;
  // textArguments guards the named string methods, whose first argument is what they search for. An
  // unmodified regular expression is passed on, and the guard of RegExp.prototype below checks it.
  // Any other value is converted to a string once, so that the built-in gets the same string that
  // was checked.
  const textArguments = (names) => {
    for (const name of names) {
      const f = String.prototype[name];
      own(String.prototype, name, { [name](...args) {
        if (this === null || this === undefined) return apply(f, this, args);
        const text = `${this}`;
        if (args.length > 0 && args[0] !== undefined && !isPattern(args[0])) {
          args[0] = `${args[0]}`;
          checkText(text, args[0]);
          checkReplacement(text, args[1]);
        }
        return apply(f, text, args);
      } }[name]);
    }
  };
  textArguments(['indexOf', 'lastIndexOf', 'includes', 'split', 'replace', 'replaceAll']);

  // The engine tries a regular expression at each character without checking the limits in between,
  // and copies the replacement for each match. The guard below therefore limits the length of the
  // searched string, and checkReplacement limits its product with the length of the replacement.
  const checkReplacement = (text, what) => {
    if (typeof what === 'string' && text.length > textEasyMax && text.length * what.length > textWorkMax) {
      throw new RangeError(`replacing parts of ${text.length} characters by ${what.length} is over the limit of ${textWorkMax}`);
    }
  };
  guard(RegExp.prototype, [Symbol.replace, Symbol.split, Symbol.match], (_, args) => {
    args[0] = `${args[0]}`;
    if (args[0].length > elementsMax) {
      throw new RangeError(`a text of ${args[0].length} characters is over the limit of ${elementsMax} for patterns`);
    }
    checkReplacement(args[0], args[1]);
  });

  // ---- The current time and random numbers, which the caller of a run supplies ----
  own(Math, 'random', { random() { return nativeRandom(); } }.random);
  const EngineDate = Date;
  // HouseDate replaces the global Date. It differs from the engine's Date only in taking the
  // current time from nativeNow.
  const HouseDate = function Date(...args) {
    if (new.target === undefined) return new EngineDate(nativeNow()).toString();
    return construct(EngineDate, args.length === 0 ? [nativeNow()] : args, new.target);
  };
  own(EngineDate, 'now', { now() { return nativeNow(); } }.now);
  for (const name of ['now', 'parse', 'UTC']) own(HouseDate, name, EngineDate[name]);
  defineProperty(HouseDate, 'prototype', { value: EngineDate.prototype, writable: false, enumerable: false, configurable: false });
  defineProperty(HouseDate, 'length', { value: 7 });
  own(EngineDate.prototype, 'constructor', HouseDate);
  own(globalThis, 'Date', HouseDate);

  // ---- Rookery's functions for scripts ----
  // house defines each property of `functions` as a global function.
  const house = (functions) => { for (const name of ownKeys(functions)) own(globalThis, name, functions[name]); };
  // reference returns the document ID for `what`, which is a document or already an ID. `name` is
  // the calling function, for the error message.
  const reference = (what, name) => {
    if (typeof what === 'string') return what;
    const id = nativeID(what);
    if (id === undefined) throw new TypeError(`${name}() needs a document or an id`);
    return id;
  };
  // line formats one argument of output or console.log. Objects other than errors are written as
  // JSON.
  const line = (what) => {
    if (typeof what === 'string') return what;
    if (what !== null && typeof what === 'object' && !(what instanceof Error)) {
      const text = JSON.stringify(what);
      if (text !== undefined) return text;
    }
    return String(what);
  };
  const output = (...args) => { nativeOutput(args.length === 1 ? line(args[0]) : args.map(line).join(' ')); };
  // onDocument defines global functions that call the host function of the same name. Their first
  // argument is a document or an ID, and the host always receives the ID.
  const onDocument = (names) => {
    for (const name of names) {
      house({ [name](what, ...args) { return nativeHost(name, reference(what, name), ...args); } });
    }
  };
  // plain is like onDocument, but passes all arguments to the host unchanged.
  const plain = (names) => {
    for (const name of names) house({ [name](...args) { return nativeHost(name, ...args); } });
  };
  // inlineMetadata returns the @metadata of `what` in a run without a host. The documents of such a
  // run, such as the versions of a conflict, cannot be looked up by ID and contain their metadata.
  const inlineMetadata = (what) => (nativeHasHost() ? undefined : what?.['@metadata']);
  house({
    id(what) { return nativeID(what) ?? inlineMetadata(what)?.['@id'] ?? null; },
    getMetadata(what) { return inlineMetadata(what) ?? nativeHost('getMetadata', reference(what, 'getMetadata')); },
    lastModified(what) {
      const metadata = inlineMetadata(what);
      if (!metadata) return nativeHost('lastModified', reference(what, 'lastModified'));
      return metadata['@last-modified'] ? EngineDate.parse(metadata['@last-modified']) : null;
    },
    load(what, ...args) { return isArray(what) ? what.map((one) => nativeHost('load', one, ...args)) : nativeHost('load', what, ...args); },
    output,
    startsWith(text, what) { return typeof text === 'string' && text.startsWith(what); },
    endsWith(text, what) { return typeof text === 'string' && text.endsWith(what); },
    regex(text, pattern) { return typeof text === 'string' && new RegExp(pattern).test(text); },
    Raven_Min(a, b) { return compare(a, b) <= 0 ? a : b; },
    Raven_Max(a, b) { return compare(a, b) >= 0 ? a : b; },
    compareDates(a, b, op) {
      const span = nativeSubtractDates(dateText(a), dateText(b));
      if (op === 'Subtract' || (op === undefined && nativeIsDotNet())) return span ?? null;
      if (span === undefined) return relate(new EngineDate(a).getTime() - new EngineDate(b).getTime(), op);
      return relate(span[0] === '-' ? -1 : Number(span !== '00:00:00'), op);
    },
    // scalarToRawString returns a field of the document `what` as it is written, such as the exact
    // digits of a number. path is a function such as x => x.Price.Net. It is called with a Proxy
    // that records the names of the fields that it reads.
    scalarToRawString(what, path) {
      const names = [];
      const spy = new Proxy({}, { get(_, name) { names.push(name); return spy; } });
      path(spy);
      return nativeRaw(what, ...names);
    },
    timeseries(what, name) {
      const id = reference(what, 'timeseries');
      const call = (verb) => ({ [verb](...args) { return nativeHost(`timeseries.${verb}`, id, name, ...args); } })[verb];
      return { append: call('append'), delete: call('delete'), get: call('get'), increment: call('increment'), getStats: call('getStats') };
    },
    attachments(what, name) {
      const id = reference(what, 'attachments');
      const call = (verb) => (...args) => nativeHost(`attachments.${verb}`, id, name, ...args);
      return { delete: call('delete'), copyFrom: call('copyFrom'), remote: call('remote') };
    },
  });
  own(globalThis, 'noTracking', { load(what, ...args) {
    return isArray(what) ? what.map((one) => nativeHost('noTracking.load', one, ...args)) : nativeHost('noTracking.load', what, ...args);
  } });
  onDocument(['attachmentContent', 'counter', 'counterRaw', 'incrementCounter', 'deleteCounter']);
  // The functions of ETL scripts (functions.js in package transform) are built on $host and $emit.
  house({ $host: nativeHost, $emit: nativeEmit });
  // These functions of index definitions are globals, and not in library.js of package jsmap, so that
  // stored definitions can keep their own functions with the same names.
  house({
    createVector: (value) => value == null ? undefined : { $vector: value },
    loadVector(path, task, ...source) {
      if (typeof path !== 'string' || typeof task !== 'string' || source.length === 1) {
        throw new TypeError('loadVector() needs a path and a task, and optionally a document ID with its collection');
      }
      if (source.length > 0 && !source[0]) return undefined;
      return { $vector: nativeHost('loadVector', source[0] ?? '', source[1] ?? '', path, task) };
    },
  });
  plain(['put', 'del', 'cmpxchg', 'include']);

  // dateText returns a date or a time span in the notation of documents, or else an empty string.
  function dateText(value) {
    if (typeof value === 'string' && /^(\d{4}-\d\d-\d\d|-?(\d+\.)?\d\d:\d\d:\d\d)/.test(value)) {
      return value.replace(/(:\d\d(?:\.\d+)?[+-]\d\d)(\d\d)$/, '$1:$2');
    }
    const date = new EngineDate(value ?? NaN);
    return isNaN(date) ? '' : date.toISOString();
  }
  // toStringWithFormat(value[, format][, culture]) is ToString of .NET.
  house({ toStringWithFormat(value, format, culture) {
    if (value === null || value === undefined || (format === undefined && !nativeIsDotNet())) return String(value ?? '');
    if (typeof value === 'number' && !isFinite(value)) return String(value);
    const isGuid = typeof value === 'string' && /^[\da-f]{8}-[\da-f-]{27}$/i.test(value);
    const plainValue = typeof value === 'number' || typeof value === 'boolean' || isGuid ? value : dateText(value);
    if (plainValue === '' && format === undefined) return String(value);
    if (plainValue === '') throw new TypeError('toStringWithFormat() takes numbers, dates and time spans');
    return nativeFormat(plainValue, `${format ?? ''}`, `${culture ?? ''}`);
  } });
  // timeSpan formats a duration as a .NET time span, [-][d.]hh:mm:ss[.fffffff]. A tick is 100 ns,
  // so a millisecond has 1e4 ticks, and a second 1e7.
  const timeSpan = (ticks) => {
    const pad = (n, width) => String(n).padStart(width, '0');
    let left = Math.abs(Math.round(ticks));
    const take = (unit) => { const n = Math.floor(left / unit); left -= n * unit; return n; };
    const days = take(864e9), hours = take(36e9), minutes = take(6e8), seconds = take(1e7);
    return `${ticks < 0 ? '-' : ''}${days > 0 ? `${days}.` : ''}${pad(hours, 2)}:${pad(minutes, 2)}:${pad(seconds, 2)}${left > 0 ? `.${pad(left, 7)}` : ''}`;
  };
  house({
    convertJsTimeToTimeSpanString(ms) { return timeSpan(ms * 1e4); },
    // convertToTimeSpanString takes (ticks), (hours, minutes, seconds), or (days, hours, minutes,
    // seconds) with optional milliseconds.
    convertToTimeSpanString(...n) {
      if (n.length <= 1) return timeSpan(n[0]);
      const [d, h, m, s, ms = 0] = n.length === 3 ? [0, ...n] : n;
      return timeSpan((((d * 24 + h) * 60 + m) * 60 + s) * 1e7 + ms * 1e4);
    },
    // loadPath loads the documents whose IDs are at path, such as 'Lines[].Product', in the object
    // `what`. It returns one document, or an array of them if the path leads through an array or a
    // dictionary.
    loadPath(what, path) { return globalThis.load(nativeReferences(what, `${path}`)); },
  });
  // spatial.distance returns the great-circle distance between two points, by the haversine
  // formula. It treats the earth as a sphere with the mean radius defined by the IUGG, 6371.0088
  // km.
  own(globalThis, 'spatial', { distance(lat1, lng1, lat2, lng2, unit = 'Kilometers') {
    const rad = Math.PI / 180, half = (a, b) => Math.sin((b - a) * rad / 2) ** 2;
    const h = half(lat1, lat2) + Math.cos(lat1 * rad) * Math.cos(lat2 * rad) * half(lng1, lng2);
    const km = 2 * 6371.0088 * Math.asin(Math.min(1, Math.sqrt(h)));
    return /^miles$/i.test(unit) ? km / 1.609344 : km;
  } });
  // A script in a query can call a "declare timeseries" function of that query by its name. The
  // query defines that name as a call of declaredTimeSeries (see select_script.go in package
  // query). Arguments that are documents reach the host as their IDs.
  house({ declaredTimeSeries(name, ...args) { return nativeHost('declaredTimeSeries', name, ...args.map((what) => nativeID(what) ?? what)); } });
  own(globalThis, 'includes', { cmpxchg(key) { return nativeHost('includes.cmpxchg', key); } });
  own(globalThis, 'archived', {
    archiveAt(what, when) { return nativeHost('archived.archiveAt', reference(what, 'archiveAt'), when); },
    unarchive(what) { return nativeHost('archived.unarchive', reference(what, 'unarchive')); },
  });
  own(globalThis, 'console', { log: output, info: output, warn: output, error: output, debug: output });

  // compare returns -1, 0 or 1 if a is less than, equal to or greater than b. If one is a number
  // and the other a string, the string is parsed as a number.
  function compare(a, b) {
    if (typeof a === 'number' && typeof b === 'string') b = parseFloat(b);
    if (typeof a === 'string' && typeof b === 'number') a = parseFloat(a);
    return a < b ? -1 : a > b ? 1 : 0;
  }
  // relate evaluates the comparison "a op b", given the difference a - b. Without op, it returns
  // the sign of the difference.
  function relate(difference, op) {
    switch (op) {
      case undefined: return Math.sign(difference);
      case '>': case 'GreaterThan': return difference > 0;
      case '>=': case 'GreaterThanOrEqual': return difference >= 0;
      case '<': case 'LessThan': return difference < 0;
      case '<=': case 'LessThanOrEqual': return difference <= 0;
      case '==': case 'Equal': return difference === 0;
      case '!=': case 'NotEqual': return difference !== 0;
      default: throw new TypeError(`compareDates() knows no relation ${String(op)}`);
    }
  }
  own(Object, 'map', { map(object, f) { return Object.keys(object).map((key) => f(object[key], key)); } }.map);
  // Dates in documents are strings, but scripts by .NET programmers read parts of them, as in
  // doc.OrderedAt.Year. Strings therefore get these properties. `from` and `to` are the position of
  // each part in a string such as 2026-01-31T12:00:00.
  for (const [name, from, to] of [['Year', 0, 4], ['Month', 5, 7], ['Day', 8, 10], ['Hour', 11, 13], ['Minute', 14, 16], ['Second', 17, 19]]) {
    defineProperty(String.prototype, name, { get() {
      return /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d/.test(this) ? Number(this.slice(from, to)) : undefined;
    }, enumerable: false, configurable: false });
  }
  // The same goes for the names that C# has for sizes.
  for (const [proto, name] of [[Array.prototype, 'Count'], [Array.prototype, 'Length'], [String.prototype, 'Length']]) {
    defineProperty(proto, name, { get() { return this.length; }, enumerable: false, configurable: false });
  }
  own(String.prototype, 'format', { format(...args) {
    return `${this}`.replace(/\{(\d+)\}/g, (whole, i) => (i < args.length ? `${args[i]}` : whole));
  } }.format);

  // ---- Freezing, so that a run leaves nothing behind for the next ----
  // JavaScript rejects an assignment to a property that the object inherits from a frozen
  // prototype. Scripts make such assignments to their own objects, for example to set the name of
  // an error or a toString method. allowOverride therefore turns the data properties of proto into
  // accessors, whose setter defines the property on the script's object instead.
  // freezeAll calls no getters, so the values of those properties are collected in overridable.
  const overridable = [];
  const allowOverride = (proto) => {
    for (const name of ownKeys(proto)) {
      const d = getOwnPropertyDescriptor(proto, name);
      if (!('value' in d) || !d.configurable) continue;
      const value = d.value;
      overridable.push(value);
      defineProperty(proto, name, {
        get() { return value; },
        set(v) {
          if (this === proto) throw new TypeError(`${String(name)} of a built-in cannot be changed`);
          if (this === null || typeof this !== 'object' && typeof this !== 'function') return;
          defineProperty(this, name, { value: v, writable: true, enumerable: true, configurable: true });
        },
        enumerable: false, configurable: false,
      });
    }
  };
  allowOverride(Object.prototype);
  allowOverride(Date.prototype);
  for (const name of ownKeys(globalThis)) {
    const value = globalThis[name];
    if (typeof value === 'function' && value.prototype && (value === Error || getPrototypeOf(value) === Error)) allowOverride(value.prototype);
  }
  const seen = new Set();
  const freezeAll = (value) => {
    if (value === null || typeof value !== 'object' && typeof value !== 'function' || seen.has(value)) return;
    seen.add(value);
    freeze(value);
    freezeAll(getPrototypeOf(value));
    for (const key of ownKeys(value)) {
      const d = getOwnPropertyDescriptor(value, key);
      if ('value' in d) freezeAll(d.value); else { freezeAll(d.get); freezeAll(d.set); }
    }
  };
  // The prototypes of these values, such as generators and iterators, cannot be reached from
  // globalThis. Scripts can still get them through syntax or calls, so they are frozen separately.
  const hidden = [
    function* () {}, async function () {}, async function* () {}, (function* () {})(), (async function* () {})(),
    [][Symbol.iterator](), ''[Symbol.iterator](), new Map()[Symbol.iterator](), new Set()[Symbol.iterator](),
    'a'.matchAll(/a/g), (function () { return arguments; })(),
    [].values().map((x) => x), Iterator.from({ next() { return { done: true }; } }), Iterator.concat(),
  ];
  for (const value of hidden) freezeAll(getPrototypeOf(value));
  for (const value of overridable) freezeAll(value);
  freezeAll(globalThis);
  return nativeVisit;
})
