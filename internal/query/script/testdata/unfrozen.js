// This script returns the paths of all objects that outlive a run and are not frozen. It starts at
// the global object and at the prototypes of what syntax and the built-in functions create, and
// follows prototypes, properties and the results of getters.
const isObject = (value) => Object(value) === value;
const attempt = (f) => { try { return f(); } catch { return undefined; } };
const paths = new Map();
const add = (value, path) => { if (isObject(value) && !paths.has(value)) paths.set(value, path); };
// addShared calls create twice. A result that is the same both times is shared between runs, and so
// is any prototype that the results have in common.
const addShared = (create, path) => {
  let a = attempt(create), b = isObject(a) && attempt(create);
  for (; isObject(a) && isObject(b); a = Object.getPrototypeOf(a), b = Object.getPrototypeOf(b)) {
    if (a === b) return add(a, path);
    path = `prototype of ${path}`;
  }
};

add(globalThis, 'globalThis');
for (const [name, create] of Object.entries({
  generator: () => (function* () {})(),
  'async generator': () => (async function* () {})(),
  'async function': () => async () => {},
  'arguments.callee': () => (function () { return Object.getOwnPropertyDescriptor(arguments, 'callee').get; })(),
})) addShared(create, name);

// Each call gets a new receiver and a new argument, so it cannot return one of an earlier call.
const receivers = [() => undefined, () => 'a', () => [1], () => /a/g, () => new Map(), () => new Set(), () => [1].values()];
const operands = [() => [1], () => (x) => x, () => ({ next() { return { done: true }; } })];
for (const [object, path] of paths) {
  add(Object.getPrototypeOf(object), `prototype of ${path}`);
  for (const key of Reflect.ownKeys(object)) {
    const { value, get, set } = Object.getOwnPropertyDescriptor(object, key);
    const keyPath = `${path}.${String(key)}`;
    add(value, keyPath);
    add(get, `getter of ${keyPath}`);
    add(set, `setter of ${keyPath}`);
    if (get) addShared(() => object[key], keyPath);
    // Rookery's own functions are globals, and need a host.
    if (typeof value !== 'function' || object === globalThis) continue;
    for (const receiver of receivers) {
      for (const operand of operands) addShared(() => value.call(receiver(), operand()), `${keyPath}()`);
    }
  }
}
if (paths.size < 700) throw new Error(`found only ${paths.size} objects`);
return [...paths].filter(([object]) => !Object.isFrozen(object)).map(([, path]) => path);
