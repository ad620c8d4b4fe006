import{a,n}from"./rql-names-B478tIzj.js";import{bt as t,ft as r}from"./index-BRz5YtS5.js";import{c,n as e,o}from"./json-DOWW0b38.js";async function s(a,n,e,s){let i=await(await t(`GET`,r(a,`collections/schema`),{query:{name:n,sample:e},signal:s})).text(),l=o(c(i).get(`Fields`)).map(a=>({...JSON.parse(a),samples:o(c(a).get(`Samples`))}));return{...JSON.parse(i),fields:l}}var i=a=>Object.keys(a.Types).filter(a=>a!==`null`),l=a=>i(a).length>1,u=(a,n)=>i(a).join()===n,d=a=>e(a).endsWith(`…`),f=a=>/^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d|$)/.test(a),p=`declare function hasType(value, path, type) {
  if (path.length === 0) return type === (value === null ? "null" : Array.isArray(value) ? "array" : typeof value);
  if (path[0] === null) return Array.isArray(value) && value.some(item => hasType(item, path.slice(1), type));
  return value !== null && typeof value === "object" && !Array.isArray(value) && hasType(value[path[0]], path.slice(1), type);
}`,m=(t,r,c)=>({q:`${p}
${n(t)} as doc
filter hasType(doc, $path, $type)`,p:JSON.stringify({path:a(r),type:c})});export{s as a,d as i,f as n,m as o,l as r,u as t};