import{a as e,n as t}from"./rql-names-B478tIzj.js";import{bt as n,ft as r}from"./index-CtL-slhN.js";import{c as i,n as a,o}from"./json-DOWW0b38.js";async function s(e,t,a,s){let c=await(await n(`GET`,r(e,`collections/schema`),{query:{name:t,sample:a},signal:s})).text(),l=o(i(c).get(`Fields`)).map(e=>({...JSON.parse(e),samples:o(i(e).get(`Samples`))}));return{...JSON.parse(c),fields:l}}var c=e=>Object.keys(e.Types).filter(e=>e!==`null`),l=e=>c(e).length>1,u=(e,t)=>c(e).join()===t,d=e=>a(e).endsWith(`…`),f=e=>/^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d|$)/.test(e),p=`declare function hasType(value, path, type) {
  if (path.length === 0) return type === (value === null ? "null" : Array.isArray(value) ? "array" : typeof value);
  if (path[0] === null) return Array.isArray(value) && value.some(item => hasType(item, path.slice(1), type));
  return value !== null && typeof value === "object" && !Array.isArray(value) && hasType(value[path[0]], path.slice(1), type);
}`,m=(n,r,i)=>({q:`${p}
${t(n)} as doc
filter hasType(doc, $path, $type)`,p:JSON.stringify({path:e(r),type:i})});export{s as a,d as i,f as n,m as o,l as r,u as t};