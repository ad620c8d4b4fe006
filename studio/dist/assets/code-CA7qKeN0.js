import{Ot as e,St as t}from"./index-BRz5YtS5.js";var n=()=>({url:t.href.replace(/\/$/,``),database:e.database}),r=({url:e})=>e.startsWith(`https:`),i=e=>/^[\w@%+=:,./-]+$/.test(e)?e:`'${e.replaceAll(`'`,`'\\''`)}'`,a=e=>JSON.stringify(e.replace(/\p{Surrogate}/gu,`�`)).replace(/[\u0085\u2028\u2029\ufeff]/g,e=>`\\u`+e.charCodeAt(0).toString(16).padStart(4,`0`));function o(e,t,n=`-sSL`){let a=`${e.url}/databases/${encodeURIComponent(e.database)}/${t}`;return`curl ${n} -X POST ${r(e)?`--cert client.pem --cacert ca.pem `:``}\\
  ${i(a)}`}function s(e){let[t,n]=r(e)?[`import { readFileSync } from "node:fs";
`,`, {
  type: "pem",
  certificate: readFileSync("client.pem", "utf8"),
  ca: readFileSync("ca.pem", "utf8"),
}`]:[``,``];return`${t}import { DocumentStore } from "ravendb";

const store = new DocumentStore(${a(e.url)}, ${a(e.database)}${n});
store.initialize();`}function c(e){let t=r(e)?`
	TLS:      tlsConfig, // with your client certificate and the cluster's CA certificate`:``;return`// import "github.com/rookerydb/rookery/client"
store, err := client.Open(ctx, client.Config{
	URLs:     []string{${a(e.url)}},
	Database: ${a(e.database)},${t}
})
if err != nil {
	return err
}
defer store.Close(ctx)`}export{s as a,r as i,n,i as o,c as r,a as s,o as t};