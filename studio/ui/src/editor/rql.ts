// RQL support for CodeMirror: highlighting, folding and embedded JavaScript.

import { javascriptLanguage } from "@codemirror/lang-javascript";
import { foldInside, foldNodeProp, LanguageSupport, LRLanguage } from "@codemirror/language";
import { parseMixed } from "@lezer/common";
import { styleTags, tags as t } from "@lezer/highlight";

import { parser } from "./rql.grammar";

const statementParser = javascriptLanguage.parser;
const expressionParser = javascriptLanguage.parser.configure({ top: "SingleExpression" });

export const rqlLanguage: LRLanguage = LRLanguage.define({
  name: "rql",
  parser: parser.configure({
    props: [
      styleTags({
        Keyword: t.keyword,
        Literal: t.bool,
        "Call/Name": t.function(t.variableName),
        Name: t.propertyName,
        String: t.string,
        Number: t.number,
        Parameter: t.number,
        Operator: t.operator,
        "LineComment BlockComment": t.comment,
      }),
      foldNodeProp.add({ Block: foldInside, Group: foldInside }),
    ],
    // A Block is text in braces, and is parsed again according to what precedes it. After "select"
    // or "distinct", it is a JavaScript object expression. After "declare timeseries name(…)", it
    // contains a nested RQL query. Any other block consists of JavaScript statements.
    wrap: parseMixed((node, input) => {
      if (node.name !== "Block") return null;
      const previous = node.node.prevSibling;
      const readLowerCase = (sibling: typeof previous) => (sibling ? input.read(sibling.from, sibling.to).toLowerCase() : "");
      if (previous?.name === "Call" && readLowerCase(previous.prevSibling) === "timeseries") {
        return { parser: rqlLanguage.parser, overlay: [{ from: node.from + 1, to: node.to - 1 }] };
      }
      const word = readLowerCase(previous);
      return { parser: word === "select" || word === "distinct" ? expressionParser : statementParser };
    }),
  }),
  languageData: {
    commentTokens: { line: "//", block: { open: "/*", close: "*/" } },
    closeBrackets: { brackets: ["(", "[", "{", "'", '"'] },
  },
});

export const rql = () => new LanguageSupport(rqlLanguage);
