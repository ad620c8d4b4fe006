// The additional functions of embeddings tasks. The rules at the top of functions.js apply.

// $Chunks is text with the options for splitting it, which package embeddings applies.
class $Chunks {
  constructor(value, options) { this.$text = value ?? null; this.$chunking = options; }
  withContextPrefix(prefix) { return new $Chunks(this.$text, { ...this.$chunking, ContextPrefix: `${prefix ?? ''}` }); }
}
const $splitter = (ChunkingMethod) => Object.freeze((value, MaxTokensPerChunk, OverlapTokens) =>
  new $Chunks(value, { ChunkingMethod, MaxTokensPerChunk, OverlapTokens }));

const text = Object.freeze({
  split: $splitter('PlainTextSplit'),
  splitLines: $splitter('PlainTextSplitLines'),
  splitParagraphs: $splitter('PlainTextSplitParagraphs'),
});
const markdown = Object.freeze({ splitLines: $splitter('MarkDownSplitLines'), splitParagraphs: $splitter('MarkDownSplitParagraphs') });
const html = Object.freeze({ strip: $splitter('HtmlStrip') });

const embeddings = Object.freeze({
  generate(fields) {
    if (typeof fields !== 'object' || fields === null || Array.isArray(fields) || fields instanceof $Chunks) {
      throw new TypeError('embeddings.generate() takes an object such as {Name: this.Name}');
    }
    $emit(0, fields);
  },
});
