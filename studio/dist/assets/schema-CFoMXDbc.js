import{n as e,s as t}from"./rql-names-Ab2vqKLp.js";import{wt as n,yt as r}from"./index-QvYwlpqE.js";import{c as i,n as a,o}from"./json-ACcaMco-.js";async function s(e,t,i,s){let c=await(await n(`GET`,r(e,`collections/schema`),{query:{name:t,sample:i},signal:s})).text(),l=a(o(c).get(`Fields`)).map(e=>({...JSON.parse(e),samples:a(o(e).get(`Samples`))}));return{...JSON.parse(c),fields:l}}var c=e=>Object.keys(e.Types).filter(e=>e!==`null`),l=e=>c(e).length>1,u=(e,t)=>c(e).join()===t,d=e=>i(e).endsWith(`…`),f=e=>/^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d|$)/.test(e),p=`declare function hasType(value, path, type) {
  if (path.length === 0) return type === (value === null ? "null" : Array.isArray(value) ? "array" : typeof value);
  if (path[0] === null) return Array.isArray(value) && value.some(item => hasType(item, path.slice(1), type));
  return value !== null && typeof value === "object" && !Array.isArray(value) && hasType(value[path[0]], path.slice(1), type);
}`,m=(n,r,i)=>({q:`${p}
${e(n)} as doc
filter hasType(doc, $path, $type)`,p:JSON.stringify({path:t(r),type:i})});export{s as a,u as i,f as n,m as o,l as r,d as t};